# SPDX-License-Identifier: GPL-3.0-or-later
"""Projections, persistent subscriptions and the default ACL of one node, as the lab's node has them, in memory."""

from __future__ import annotations

import asyncio
import json
import typing as t
from urllib.parse import parse_qsl, unquote, urlsplit

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request, Response
from lab.node.appends import EVENTS_TYPE, Appends
from lab.node.chunks import DEFAULT_SIZE
from lab.node.modern import projections
from lab.node.modern.subscriptions import Subscriptions
from lab.node.streams import Streams

PATHS = ("/projection/", "/projections/", "/subscriptions/", "/streams/$settings", "/streams/output")
HERE = Endpoint("127.0.0.1", 2113)


class _Node:
    """What the lab's answers need of their node: it leads, and its log is a list."""

    leads = True
    scheme = "http"

    def __init__(self) -> None:
        self.log = [b""]  # entries count from 1
        self.streams = Streams(lambda index: self.log[index])
        self.named = {"StartStandardProjections": True, "RunProjections": "All"}
        self.options = self.raft = self.disk = self
        self.term, self.chunk_size = 0, DEFAULT_SIZE

    def value(self, _name: str) -> str:
        return "/nonexistent"

    async def write(self, payload: bytes) -> int:
        self.log.append(payload)
        return self.streams.apply(len(self.log) - 1, payload)

    append = write


class Definitions:
    """``named``: options of the node."""

    def __init__(self) -> None:
        node: t.Any = _Node()
        self._node = node
        self.named: dict[str, t.Any] = node.named
        self._projections, self._subscriptions = projections.Projections(node), Subscriptions(node)
        self._appends = Appends(node, "")

    def elect(self) -> None:
        """Let the node begin to lead anew."""
        self._node.term += 1

    def answer(self, method: str, path: str, body: t.Any) -> tuple[int, t.Any]:
        """A status, and what the body says."""
        url = urlsplit(path)
        raw = body.encode() if isinstance(body, str) else json.dumps(body).encode()
        request = Request(
            method, unquote(url.path), dict(parse_qsl(url.query)), {"content-type": EVENTS_TYPE}, raw, HERE, HERE
        )
        response = asyncio.run(self._answer(request))
        is_json = response.body[:1] in (b"{", b"[", b'"')
        return response.status, json.loads(response.body) if is_json else response.body.decode() or None

    async def _answer(self, request: Request) -> Response:
        if request.path.startswith("/streams/"):
            return await (self._appends.write if request.method == "POST" else self._appends.read)(request)
        if request.path.startswith("/subscriptions/"):
            return await self._subscriptions.answer(request)
        return await self._projections.answer(request)
