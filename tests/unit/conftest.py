# SPDX-License-Identifier: GPL-3.0-or-later
"""What all unit tests share."""

from __future__ import annotations

import contextlib
import errno
import gc
import os
import re
import socket
import sys
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import disk
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.held_chunks import HeldChunks
from tests.doubles import directory_rclone

PROC = procfs.PROC


@pytest.fixture(autouse=True)
def _only_own_processes(monkeypatch):
    """What runs in this process finds only what the tests started: the computer may have servers in use."""
    everyone, ours = procfs.all_pids, os.getpid()

    def own() -> t.Iterator[int]:
        of_a_test = procfs.PROC != PROC
        return (pid for pid in everyone() if of_a_test or ours in (pid, *procfs.list_ancestors(pid)))

    monkeypatch.setattr(procfs, "all_pids", own)


@pytest.fixture(autouse=True)
def _only_loopback() -> t.Iterator[None]:
    """Fail a test that connects to another computer. Without namespaces, tests share the network of their user."""
    connect, outside = socket.socket.connect, []

    def connect_locally(connection: socket.socket, address: t.Any) -> None:
        is_tcp = connection.family != socket.AF_UNIX and connection.type == socket.SOCK_STREAM
        if is_tcp and not re.fullmatch(r"127\.[0-9.]+|::1|localhost", address[0]):
            outside.append(address)
            raise OSError(errno.ENETUNREACH, os.strerror(errno.ENETUNREACH))
        connect(connection, address)

    with mock.patch.object(socket.socket, "connect", connect_locally):
        yield
    assert not outside, f"expected only connections to loopback, but the test tried {outside}"


@pytest.fixture(autouse=True)
def _no_earlier_secrets() -> None:
    """Make Ansible forget the passwords of earlier tests: from 2.22 on, it masks them in all that a process prints."""
    if secrets := sys.modules.get("ansible.module_utils.secrets"):
        secrets._secret_masker.__init__()


@pytest.fixture(autouse=True)
def _plain_local_disk() -> None:
    """Remove the methods that pytest 8 has put back on the shared object: they would hide a patch of its class."""
    vars(disk.LOCAL).clear()


@pytest.fixture(autouse=True, scope="module")
def _no_open_chunks() -> None:
    """Close the chunks that the tracebacks of earlier tests hold open, as some tests take this process for a node."""
    for descriptor in os.listdir("/proc/self/fd"):
        with contextlib.suppress(FileNotFoundError):  # it was that of the listing
            if "/chunk-" in os.readlink(f"/proc/self/fd/{descriptor}"):
                gc.unfreeze()  # the action plugins freeze all objects
                gc.collect()
                return


@pytest.fixture(autouse=True, scope="module")
def _close_held_chunks() -> t.Iterator[None]:
    """Close the chunks that an uploader holds until its process ends. No collection of garbage would."""
    holders, hold = set[HeldChunks](), HeldChunks.hold

    def note(holder: HeldChunks, first: int, epoch_id: str) -> None:
        holders.add(holder)
        hold(holder, first, epoch_id)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(HeldChunks, "hold", note)
        yield
    for holder in holders:
        holder._close(list(holder._held))


@pytest.fixture
def either_rclone(request: pytest.FixtureRequest) -> t.Iterator[None]:
    """Run a test with the stand-in for rclone. With ``also_with_rclone``, a slow test repeats it with the program."""
    is_real = getattr(request, "param", "") == "rclone"
    with contextlib.nullcontext() if is_real else directory_rclone.install():
        yield
