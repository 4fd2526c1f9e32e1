# SPDX-License-Identifier: GPL-3.0-or-later
"""A planned stop resets the node's client connections, and no others."""

from __future__ import annotations

import shutil
import socket
import subprocess
from pathlib import Path

import pytest

from tests.doubles.lingering import LOOPBACK, serve

IP, NEIGHBOUR = "127.0.163.1", "127.0.163.2"


def can_reset() -> bool:
    program = shutil.which("ss")
    if not program:
        return False
    with socket.create_server((IP, 0)) as listener, socket.create_connection(listener.getsockname()) as client:
        subprocess.run([program, "-Kt", "dst", f"{IP}:{listener.getsockname()[1]}"], capture_output=True, check=False)
        return bool(client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR))


@pytest.mark.parametrize(("ip", "neighbour"), [(IP, NEIGHBOUR), ("::1", NEIGHBOUR), (*LOOPBACK, "::1")])
def test_only_the_clients_of_the_stopped_node_are_reset(tmp_path: Path, ip: str, neighbour: str) -> None:
    if not can_reset() or (":" in ip + neighbour and not Path("/proc/net/if_inet6").exists()):
        pytest.skip("needs ss, CAP_NET_ADMIN, CONFIG_INET_DIAG_DESTROY and this address family")
    with serve(tmp_path, ip, reset=True) as (client, stop):
        same_port = (neighbour, client.getpeername()[1])
        with (
            socket.create_server(same_port, family=socket.AF_INET6 if ":" in neighbour else socket.AF_INET) as listener,
            socket.create_connection(same_port) as other,
            listener.accept()[0] as accepted,
        ):
            stop()
            accepted.send(b"!")
            assert other.recv(1) == b"!"
        with pytest.raises(ConnectionResetError):
            client.recv(1)


@pytest.mark.parametrize("reset", [False, True], ids=["switched off", "without ss"])
def test_otherwise_the_server_closes_them(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, reset: bool) -> None:
    if reset:
        monkeypatch.setenv("PATH", str(tmp_path))
    with serve(tmp_path, IP, reset=reset) as (client, stop):
        stop()
        assert client.recv(1) == b""
