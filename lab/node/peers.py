# SPDX-License-Identifier: GPL-3.0-or-later
"""One lasting connection to each peer: cheap requests, and news at once when the peer's process dies."""

from __future__ import annotations

import asyncio
import contextlib
import json
import math
import typing as t
from collections import deque

from lab.node.frames import decode, encode
from lab.node.raft import Answer, Append, Vote

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
    from lab.node.raft import Request

CONNECT_TIMEOUT_S = 1.0
ANSWER_TIMEOUT_S = 2.0


def pack(request: Request) -> bytes:
    """A line of JSON, then the entries as they stand in the log."""
    fields = dict(vars(request))
    entries = fields.pop("entries", ())
    return json.dumps(fields).encode() + b"\n" + b"".join(encode(entry) for entry in entries)


def unpack(body: bytes) -> Request:
    """The inverse of ``pack``; ValueError or TypeError if it is none."""
    line, _newline, data = body.partition(b"\n")
    fields = json.loads(line)
    fields["voters"] = tuple(fields["voters"])
    if "pre" in fields:
        return Vote(**fields)
    entries, offset = [], 0
    while offset < len(data):
        entry, offset = decode(data, offset)
        entries.append(entry)
    return Append(**fields, entries=tuple(entries))


Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class Peer:
    """Requests to one endpoint, answered in order. ``on_broken`` is called when the connection ends.

    ``dial`` opens a connection; after ``life_s`` seconds the next request gets a new one.
    """

    def __init__(
        self,
        endpoint: Endpoint,
        dial: t.Callable[[], t.Awaitable[Connection]],
        on_broken: t.Callable[[], None] = lambda: None,
        *,
        life_s: float = math.inf,
    ) -> None:
        self.endpoint = endpoint
        self._dial = dial
        self._on_broken = on_broken
        self._life_s = life_s
        self._opened_at = -math.inf
        self._writer: asyncio.StreamWriter | None = None
        self._reading: asyncio.Task[None] | None = None
        self._waiting: deque[asyncio.Future[bytes]] = deque()
        self._connecting = asyncio.Lock()

    async def connect(self) -> None:
        """Make sure that there is a connection; OSError if no one listens there."""
        async with self._connecting:
            now = asyncio.get_running_loop().time()
            if self._writer is not None and now - self._opened_at > self._life_s:
                self.close()
            if self._writer is not None:
                return
            try:
                reader, writer = await asyncio.wait_for(self._dial(), CONNECT_TIMEOUT_S)
            except asyncio.TimeoutError:
                raise TimeoutError(f"no connection within {CONNECT_TIMEOUT_S:g} s") from None
            self._writer, self._opened_at = writer, now
            self._reading = asyncio.ensure_future(self._read(reader, writer))

    async def post(self, path: str, body: bytes, timeout_s: float = ANSWER_TIMEOUT_S) -> bytes:
        """The body of the answer, ``null`` for one that is not 200; OSError if there is none in time."""
        await self.connect()
        writer = self._writer
        if writer is None:
            raise ConnectionResetError("the connection is closed")
        head = f"POST {path} HTTP/1.1\r\nHost: {self.endpoint}\r\nContent-Length: {len(body)}\r\n\r\n"
        answer: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        self._waiting.append(answer)
        writer.write(head.encode() + body)
        try:
            return await asyncio.wait_for(answer, timeout_s)
        except asyncio.TimeoutError:
            self.close()  # a late answer would be taken for that to the next request
            raise TimeoutError(f"no answer within {timeout_s:g} s") from None

    async def ask(self, request: Request) -> Answer | None:
        """The peer's answer; None if there is none in time, or if the peer takes us for a stranger."""
        try:
            fields = json.loads(await self.post("/lab/raft", pack(request)))
            return Answer(**fields) if fields else None
        except (OSError, ValueError, TypeError):
            return None

    async def _read(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.LimitOverrunError, ValueError):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                length = int(head.lower().partition(b"content-length:")[2].partition(b"\r\n")[0])
                body = await reader.readexactly(length)
                future = self._waiting.popleft()
                if not future.done():
                    future.set_result(body if b" 200 " in head[:20] else b"null")
        if self._writer is writer:
            self.close()
            self._on_broken()

    def close(self) -> None:
        writer, self._writer = self._writer, None
        if writer is not None:
            writer.close()
        if self._reading is not None and self._reading is not asyncio.current_task():
            self._reading.cancel()
        self._reading = None
        while self._waiting:
            future = self._waiting.popleft()
            if not future.done():
                future.set_exception(ConnectionResetError("the connection is closed"))
