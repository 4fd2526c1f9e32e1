# SPDX-License-Identifier: GPL-3.0-or-later
"""The rounds of gossip, and the discovery of peers: what Trust learns from."""

from __future__ import annotations

import asyncio
import json
import logging
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import discovery, members, membership
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import client
from es_manager import logs
from es_manager.background_tasks import described

if t.TYPE_CHECKING:
    from es_manager.trust import Trust

log = logging.getLogger(logs.NETWORK)

QUICK_INTERVAL_S = 0.1
RESOLVE_AGAIN_S = 10.0
RETRY_RESOLVE_S = 1.0
HEADERS = {"Content-Type": "application/json", "Accept": "application/json"}


async def gossip(trust: Trust, own_ip: str, interval_s: float, timeout_s: float) -> None:
    """Exchange with one member a round, and with those in doubt at once. One that does not answer delays no round."""
    loop = asyncio.get_running_loop()
    exchanges: dict[Endpoint, asyncio.Task[None]] = {}
    quick_s, next_round = min(QUICK_INTERVAL_S, interval_s), 0.0
    while True:
        if trust.is_stirred:
            next_round = min(next_round, loop.time())
        is_round = loop.time() >= next_round
        if is_round:
            next_round = loop.time() + interval_s
        exchanges = {target: task for target, task in exchanges.items() if not task.done()}
        for target in trust.due(is_round=is_round):
            if target not in exchanges:
                exchanges[target] = loop.create_task(_exchange(trust, target, own_ip, timeout_s))
        await asyncio.sleep(quick_s)


async def _exchange(trust: Trust, target: Endpoint, own_ip: str, timeout_s: float) -> None:
    where = f"http://{target}/gossip"
    body = json.dumps(membership.render(trust.info())).encode()
    try:
        answer = await client.request(
            "POST", target, "/gossip", body=body, headers=HEADERS, timeout_s=timeout_s, local_ip=own_ip
        )
        if answer.status != 200:
            raise GossipError(f"expected 200, got {answer.status}", where=where)
        trust.answered(target, members.parse(answer.body, where=where))
    except GossipError as error:
        trust.failed(target, str(error))
    except Exception as error:  # what no one foresaw ends no round
        log.error("gossip with %s failed: %s", target, described(error))


async def discover(trust: Trust, name: str, port: int, nameservers: t.Sequence[str]) -> None:
    """Resolve the cluster's DNS name again and again, so that a machine added later is found, too."""
    last = ""
    while True:
        try:
            addresses = await asyncio.to_thread(discovery.resolve, name, nameservers=nameservers)
        except GossipError as error:
            now, pause_s = str(error), RETRY_RESOLVE_S
            if now != last:
                log.error("%s; the query is repeated every second", now)
        else:
            now, pause_s = ", ".join(addresses), RESOLVE_AGAIN_S
            if now != last:
                log.info("%s has the addresses %s", name, now)
            trust.found(Endpoint(address, port) for address in addresses)
        last = now
        await asyncio.sleep(pause_s)
