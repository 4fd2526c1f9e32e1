# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Finds the servers of a machine that Ansible reaches by a name, or at another address than theirs."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import RunningServer
from ansible_collections.eventstore.cluster.plugins.module_utils.service import packaged, running


class Found(t.TypedDict):
    """The servers that were found.

    If there are none, ``elsewhere`` has the addresses of the machine's servers, and ``containers`` a sentence for each
    node in a container.
    """

    servers: list[RunningServer]
    elsewhere: list[str]
    containers: list[str]


def find(ip: str, *, search: bool, list_servers: t.Callable[..., list[RunningServer]] | None = None) -> Found:
    """Find the servers with ``ip``; with ``search``, fall back to the one address that the servers here have.

    ``list_servers``: replaces ``running.servers`` for a Windows host.
    """
    seen: list[str] = []
    is_linux = list_servers is None
    list_servers = list_servers or running.servers
    servers = list_servers(ip, seen)
    # Each address of the loopback network is a machine of its own, as in the lab.
    others = sorted({address for address in seen if not (ip.startswith("127.") and address.startswith("127."))})
    if not servers and search and len(others) == 1 and others[0]:
        servers = list_servers(others[0])
    contained = packaged.list_contained_nodes() if is_linux and not servers else []
    return {
        "servers": servers,
        "elsewhere": [] if servers else others,
        "containers": [packaged.describe_contained_node(pid) for pid in contained],
    }


__all__ = ["Found", "find"]
