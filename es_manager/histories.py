# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a node down that boots with data from before a restore: if it won an election, it would undo that restore.

Each manager tells the others which restores the data of its running nodes come from. Nodes do not compare that.
"""

from __future__ import annotations

import asyncio
import contextlib
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import discovery
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, Playbook, Remedy
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import client
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import (
    make_printable,
    parse_json,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.history_marker import read_mark
from ansible_collections.eventstore.cluster.plugins.module_utils.database.identity import ANY_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.database.restore_name import RestoreName

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Effective
    from es_manager.process import Node

PATH = "/histories"
TIMEOUT_S = 1.0  # for the DNS, and for the managers: a machine that is down delays the first start by so much
_STATUS = Remedy("To see how to keep either database", Playbook("status"))


def list_running(nodes: t.Iterable[Node]) -> list[str]:
    """Return the known histories of the nodes that run."""
    return [history for node in nodes if node.process and (history := _read_history(node))]


async def find_later_restore(manager: Effective, node: Node) -> str:
    """Say which other machine runs a node with the data of a later restore; empty if none is known to."""
    own = _read_history(node)
    peers = await _list_peers(manager) if own else []
    answers = await asyncio.gather(*(_ask(peer, manager.value("IntIp")) for peer in peers))
    for peer, histories in zip(peers, answers):
        for history in histories:
            if _get_time(history) > _get_time(own):
                return (
                    f"its data are from before the restore {make_printable(history)}, which the node of {peer.host} "
                    f"runs. If it won an election, that node would delete its newer events. {_STATUS}"
                )
    return ""


def _read_history(node: Node) -> str:
    mark = read_mark(str(node.data[0])) if node.data else None
    return mark.history if mark and mark.history != ANY_HISTORY else ""


def _get_time(history: str) -> str:
    """Return when a restore began, in a form that sorts; empty for data that were never restored."""
    return RestoreName.parse(history).time


async def _list_peers(manager: Effective) -> list[Endpoint]:
    peers = [] if manager.value("DiscoverViaDns") else list(manager.value("GossipSeed"))
    if manager.value("DiscoverViaDns"):
        with contextlib.suppress(EventStoreError, asyncio.TimeoutError):  # a node must start without the DNS too
            resolving = asyncio.to_thread(
                discovery.resolve, manager.value("ClusterDns"), nameservers=manager.value("Nameservers")
            )
            addresses = await asyncio.wait_for(resolving, TIMEOUT_S)
            peers = [Endpoint(address, manager.value("ClusterGossipPort")) for address in addresses]
    return peers


async def _ask(peer: Endpoint, own_ip: str) -> list[str]:
    """Return the histories of a manager's running nodes; none if it is down, or of an earlier release."""
    with contextlib.suppress(EventStoreError):
        answer = await client.request("GET", peer, PATH, timeout_s=TIMEOUT_S, local_ip=own_ip)
        found = parse_json(answer.body) if answer.status == 200 else None
        if isinstance(found, list):
            return [history for history in found if isinstance(history, str)]
    return []
