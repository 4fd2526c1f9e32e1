# SPDX-License-Identifier: GPL-3.0-or-later
"""Persistent subscriptions: they are created, changed and removed. ``delivery.py`` imitates their consumers.

Defaults, the twice decoded path and how a time of 0 is shown were measured on 24.10.14 and 26.1.0.
"""

from __future__ import annotations

import asyncio
import collections
import json
import typing as t
from urllib.parse import unquote

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request, Response
from lab.node.modern.delivery import STORED, Delivery, view_parked
from lab.node.modern.leader import ask_leader, keep
from lab.node.version import VERSION

if t.TYPE_CHECKING:
    from lab.node.modern.node import ModernNode

STREAM = "$persistentSubscriptionConfig"
CONSUMERS = "$lab-consumers"
FILTER = {"filter": {"context": "eventtype", "type": "regex", "data": "^order", "isAllStream": True}}
NO_TIME = 2**31 - 1 if server_traits.has(VERSION, "26.0.0") else -(2**31)
DEFAULTS: dict[str, t.Any] = {
    "resolveLinktos": False,
    "startFrom": 0,
    "messageTimeoutMilliseconds": 10000,
    "extraStatistics": False,
    "maxRetryCount": 10,
    "liveBufferSize": 500,
    "bufferSize": 500,
    "readBatchSize": 20,
    "checkPointAfterMilliseconds": 1000,
    "minCheckPointCount": 10,
    "maxCheckPointCount": 500,
    "maxSubscriberCount": 10,
    "namedConsumerStrategy": "RoundRobin",
}


class Subscriptions:
    """Those of the cluster."""

    def __init__(self, node: ModernNode) -> None:
        self._node = node
        self._deliveries: dict[tuple[int, str], Delivery] = collections.defaultdict(Delivery)  # by term and group
        self._lock = asyncio.Lock()

    async def answer(self, request: Request) -> Response:
        """Every request about subscriptions; a follower sends it on."""
        if not self._node.leads:
            return await ask_leader(self._node, request)
        found: dict[str, dict[str, t.Any]] = self._node.streams.last(STREAM) or {}
        if request.path == "/subscriptions":
            return Response.of_json(
                [{**_shown(key), "connectionCount": int(self._read(key)["connected"])} for key in found]
            )
        stream, group, *rest = (
            request.path.partition("/subscriptions/")[2].removeprefix("viewparkedmessages/").split("/")
        )
        key = unquote(f"{stream}::{group}")
        if request.method != "PUT" and key not in found:
            return Response(404)
        if rest or request.path.startswith("/lab/"):
            if key not in found:
                await keep(self._node, STREAM, "$PersistentConfig", {**found, key: DEFAULTS})
            async with self._lock:
                return await self._deliver(request, key, found.get(key, DEFAULTS), rest)
        if request.method == "DELETE":
            del found[key]
        else:
            if request.method == "PUT" and key in found:
                return Response.of_text(f"Group '{group}' already exists.", 409)
            config = {**DEFAULTS, **json.loads(request.body)}  # also for a change
            if stream == "$all":
                return Response.of_text("Persistent subscriptions to $all are only supported over gRPC", 400)
            if config["bufferSize"] <= config["readBatchSize"]:
                return Response.of_text("BufferSize must be larger than ReadBatchSize", 400)
            found[key] = config
        await keep(self._node, STREAM, "$PersistentConfig", found)
        return Response(201 if request.method == "PUT" else 200)

    async def show_configuration(self, _request: Request) -> Response:
        """The last event of STREAM as a server has it, with the fields that tell which groups have a filter."""
        entries = []
        for key in self._node.streams.last(STREAM) or {}:
            stream, _colons, group = key.partition("::")
            entries.append({"stream": stream, "group": group, **(FILTER if self._read(key)["filtered"] else {})})
        return Response.of_json({"version": "2", "entries": entries}) if entries else Response(404)

    def _read(self, key: str) -> dict[str, t.Any]:
        stored = {**STORED, **(self._node.streams.last(f"{CONSUMERS}-{key}") or {})}
        if stored["hanging"] and stored["term"] != self._node.raft.term:
            stored.update(connected=max(0, stored["connected"] - stored["hanging"]), hanging=0)
        return stored

    async def _deliver(self, request: Request, key: str, config: dict[str, t.Any], rest: list[str]) -> Response:
        stored, term, stream = self._read(key), self._node.raft.term, key.partition("::")[0]
        delivery = self._deliveries[term, key]
        delivery.advance(stored, term)
        if not rest:
            stored.update(json.loads(request.body), term=term)
            response = Response.of_json(stored)
        elif rest == ["info"]:
            config = {**config, "checkPointAfterMilliseconds": config["checkPointAfterMilliseconds"] or NO_TIME}
            config.update({"startFrom": -1} if stored["from_end"] else {})
            response = Response.of_json({"config": config, **_shown(key), **delivery.describe(stored, stream)})
        elif rest == ["replayParked"]:
            response = delivery.replay(stored, request.query.get("stopAt", str(2**63)))
        else:
            response = view_parked(stored, stream, rest[0])
        if stored != self._read(key):
            await keep(self._node, f"{CONSUMERS}-{key}", "state", stored)
        return response


def _shown(key: str) -> dict[str, t.Any]:
    stream, _colons, group = key.partition("::")
    return {"eventStreamId": stream, "groupName": group, "status": "Live"}
