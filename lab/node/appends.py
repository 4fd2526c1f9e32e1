# SPDX-License-Identifier: GPL-3.0-or-later
"""What only nodes ask each other, and ``/streams``: events over HTTP, on any node."""

from __future__ import annotations

import asyncio
import json
import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import Request, Response
from lab.node import records
from lab.node.node import NotReady, WriteTimeout
from lab.node.peers import unpack
from lab.node.streams import MAX_PAGE, BadEvents, to_payload

if t.TYPE_CHECKING:
    from lab.node.node import Node

HANG_S = 10.0
EVENTS_TYPE = "application/vnd.eventstore.events+json"
NOT_READY = Response.of_text("Server Is Not Ready", 503)
IN_TIME = Response.of_text("Server was unable to handle request in time", 408)


class Appends:
    """``required``: the header of clients that want their event to be written by the master itself, or not at all."""

    def __init__(self, node: Node, required: str) -> None:
        self._node = node
        self._required = required

    # -- between nodes -----------------------------------------------------------------------------------------------

    async def raft(
        self, request: Request, is_sender: t.Callable[[Request, str], bool] = lambda _request, _name: True
    ) -> Response:
        """``is_sender``: whether the request comes from the node that it names."""
        try:
            received = unpack(request.body)
        except (ValueError, TypeError, KeyError) as error:
            return Response.of_text(f"This is not a request of a lab node: {error}", 400)
        return Response.of_json(self._node.handle(received) if is_sender(request, received.sender) else None)

    async def append(self, request: Request) -> Response:
        """A whole entry, which a slave has checked."""
        try:
            await self._node.write(request.body)
        except (NotReady, WriteTimeout):
            return NOT_READY
        return Response.of_json({})

    # -- clients -----------------------------------------------------------------------------------------------------

    async def read(self, request: Request) -> Response:
        if at := re.fullmatch(r"/streams/\$all/[0-9A-F]{16}([0-9A-F]{16})/forward/1", request.path):
            return self._read_at(int(at[1], 16))
        page = re.fullmatch(r"/streams/([^/]+)/(\d{1,15})/forward/(\d{1,15})", request.path)
        if page:
            return self._page(page[1], int(page[2]), int(page[3]))
        stream, _slash, number = request.path[len("/streams/") :].partition("/")
        if number == "metadata":
            return Response.of_json(self._node.streams.last(f"$${stream}") or {})
        first, count = number or request.query.get("from", "0"), "1" if number else request.query.get("count", "100")
        if not re.fullmatch(r"[0-9]{1,15}", first) or not re.fullmatch(r"[0-9]{1,15}", count):
            return Response(400 if not number else 404)
        if stream not in self._node.streams:
            return Response(404)
        if request.query.get("embed") in ("body", "tryharder") and not number:
            return self._page(stream, 0, MAX_PAGE)
        events = self._node.streams.events(stream, int(first), int(count))
        if number:
            return Response.of_json(events[0]) if events else Response(404)
        return Response.of_json({"stream": stream, "events": events})

    def _read_at(self, position: int) -> Response:
        """One event of $all. A node without a leader has only those before its chaser.chk (measured)."""
        disk = self._node.disk
        if position >= disk.chaser.position:
            return Response.of_json({"entries": []})
        size = int.from_bytes(disk.chunks.read(4, position), "little") + 8
        try:
            return Response.of_json({"entries": [{"eventId": records.unpack(disk.chunks.read(size, position)).id}]})
        except ValueError:  # inside a record
            return Response(500)

    def _page(self, stream: str, first: int, count: int) -> Response:
        """As the server's feed with ``?embed=body``, of which this has the events only, the newest first."""
        if stream not in self._node.streams:
            return Response(404)
        events = self._node.streams.events(stream, first, count)
        entries = [{**event, "data": json.dumps(event.get("data")), "streamId": stream} for event in reversed(events)]
        return Response.of_json({"streamId": stream, "entries": entries})

    async def write(self, request: Request) -> Response:
        stream = re.sub("^(.+)/metadata$", r"$$\1", request.path[len("/streams/") :])
        if not stream or "/" in stream:
            return Response(404)
        if request.headers.get("content-type", "").partition(";")[0].strip().lower() != EVENTS_TYPE:
            return Response.of_text(f"Send {EVENTS_TYPE}", 415)
        try:
            payload = to_payload(stream, request.body, self._node.disk.chunk_size)
        except BadEvents as error:
            return Response.of_text(str(error), 400)
        try:
            number = await self._node.write(payload)
        except NotReady:
            return await self._elsewhere(request)
        except WriteTimeout:
            return Response.of_text("Write timeout", 500)
        return Response(201, {"Location": f"{self._node.scheme}://{request.local}/streams/{stream}/{number}"})

    async def _elsewhere(self, request: Request) -> Response:
        """Not the master: say who is, or ask it. A slave continues to name the master that it lost (measured)."""
        master = self._node.master
        if master is None or master.key == self._node.membership.own.key:
            return NOT_READY
        if request.headers.get(self._required.lower(), "").lower() == "true":
            return Response(307, {"Location": f"{self._node.scheme}://{master.external_http}{request.path}"})
        kept = {name: text for name, text in request.headers.items() if name in ("content-type", "authorization")}
        try:
            answer = await asyncio.wait_for(
                self._node.ask_master(request.method, request.path, request.body, {**kept, self._required: "True"}),
                HANG_S,
            )
        except asyncio.TimeoutError:
            return IN_TIME
        except GossipError:
            return Response.of_text("Error while forwarding request", 500)
        if answer.status == 307:
            return NOT_READY
        told = {name: answer.headers[name] for name in ("location", "content-type") if name in answer.headers}
        return Response(answer.status, {name.title(): value for name, value in told.items()}, answer.body)
