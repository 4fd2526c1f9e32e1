# SPDX-License-Identifier: GPL-3.0-or-later
"""The outages that a watcher sees, and the pause of writes as scripts/real_server.py measures it."""

from __future__ import annotations

import socket

import pytest

from tests.support.lab_site import wait_for
from tests.support.watcher import Watcher, Writer, find_longest_pause


def test_a_writer_that_waits_for_a_stopping_node_makes_no_pause() -> None:
    waiting, other = Writer(["stopping"]), Writer(["running"])
    waiting.pauses = [(0.0, 1.0), (1.0, 6.0)]
    other.pauses = [(0.0, 1.0), (1.0, 2.5), (2.5, 3.5), (3.5, 4.5), (4.5, 5.5)]
    assert find_longest_pause([waiting]) == 5.0
    assert find_longest_pause([waiting, other]) == 1.5


def answer(connection: socket.socket) -> bool:
    """Answer one request as a leader; False if the client has closed the connection instead."""
    connection.settimeout(30)
    if not connection.recv(4096):
        return False
    connection.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 19\r\n\r\n{"state": "leader"}')
    return True


@pytest.mark.parametrize(("life_s", "is_reused"), [(0, False), (600, True)])
def test_a_restart_is_seen_with_new_and_with_reused_connections(
    monkeypatch: pytest.MonkeyPatch, life_s: float, is_reused: bool
) -> None:
    monkeypatch.setattr("tests.support.watcher.CONNECTION_LIFE_S", life_s)
    node = socket.create_server(("127.0.0.1", 0))
    host, port = node.getsockname()
    with Watcher([f"{host}:{port}"]) as watcher:
        with node, node.accept()[0] as connection:
            assert answer(connection)
            assert answer(connection) == is_reused
            assert not watcher.is_down()
        wait_for(watcher.is_down, 30)
        with socket.create_server((host, port)) as restarted:
            restarted.settimeout(30)
            with restarted.accept()[0] as connection:
                assert answer(connection)
                wait_for(lambda: watcher.outages, 30)
