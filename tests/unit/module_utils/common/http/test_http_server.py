# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import asyncio
import contextlib
import socket
import time

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.server import (
    HttpServer,
    Response,
    parse_head,
)

AT = Endpoint("127.0.0.1", 21317)


def test_it_stops_though_a_connection_has_lost_the_cancellation():
    """As wait_for does until Python 3.12 where its result comes at the same moment."""

    async def answer(_request):
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(60)
        return Response()

    async def stop():
        server = HttpServer(AT, answer)
        await server.start()
        _reader, writer = await asyncio.open_connection(*AT)
        writer.write(b"GET / HTTP/1.1\r\n\r\n" * 2)
        await asyncio.sleep(0.1)
        began = time.monotonic()
        await server.stop()
        writer.close()
        return time.monotonic() - began

    assert asyncio.run(stop()) < 10


def test_an_answer_does_not_wait_for_the_acknowledgement_of_earlier_data():
    async def answer(_request):
        (connection,) = server._connections.values()
        seen.append(connection.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))
        return Response()

    async def ask():
        await server.start()
        reader, writer = await asyncio.open_connection(*server.endpoint)
        writer.write(b"GET / HTTP/1.1\r\n\r\n")
        await reader.readline()
        writer.close()
        await server.stop()

    server, seen = HttpServer(AT._replace(port=21318), answer), []
    asyncio.run(ask())
    assert seen == [1]


def test_the_head_of_a_request():
    raw = b"get /gossip?format=json HTTP/1.1\r\nHost: 10.0.0.1:2113\r\nX-Empty:\r\nconTENT-length:  3 "
    headers = {"host": "10.0.0.1:2113", "x-empty": "", "content-length": "3"}
    assert parse_head(raw) == ("GET", "/gossip?format=json", headers)


@pytest.mark.parametrize(
    ("raw", "text"),
    [
        (b"", "not an HTTP/1.1 request"),
        (b"GET / HTTP/2", "not an HTTP/1.1 request"),
        (b"GET /a b HTTP/1.1", "not an HTTP/1.1 request"),
        (b"G3T / HTTP/1.1", "not an HTTP/1.1 request"),
        (b"GET / HTTP/1.1\r\nno colon", "malformed: 'no colon'"),
        (b"GET / HTTP/1.1\r\n: no name", "malformed"),
        (b"GET / HTTP/1.1\r\nHost : x", "malformed"),
        (b"GET / HTTP/1.1\r\n folded: x", "malformed"),
        (b"GET / HTTP/1.1\r\nContent-Length: 1\r\nCONTENT-LENGTH: 2", "Content-Length is there twice"),
    ],
)
def test_what_is_no_head_of_a_request(raw, text):
    with pytest.raises(FormatError, match=text):
        parse_head(raw)
