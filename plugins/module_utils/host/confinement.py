# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a temporary server from hurting the services of its host: no network, little memory and the lowest priority."""

from __future__ import annotations

import contextlib
import ctypes
import fcntl
import os
import re
import socket
import struct
import typing as t
from pathlib import Path

from ..common.errors import ServiceError

_CLONE_NEWNET, _SIOCSIFFLAGS, _IFF_UP = 0x40000000, 0x8914, 1
_SYSTEMD = Path("/run/systemd/system")


def read_available_memory() -> int:
    """Return the bytes that a new program can use without swapping."""
    found = re.search(r"^MemAvailable:\s+(\d+) kB", Path("/proc/meminfo").read_text("ascii"), re.MULTILINE)
    return int(found[1]) * 1024 if found else 0


@contextlib.contextmanager
def enter_private_network() -> t.Iterator[None]:
    """Give this thread, and the programs that it starts, a network with nothing but its own loopback."""
    libc = ctypes.CDLL(None, use_errno=True)  # os.unshare needs Python 3.12
    with open("/proc/thread-self/ns/net", "rb") as former:
        if libc.unshare(_CLONE_NEWNET):
            problem = f"a network namespace cannot be created: {os.strerror(ctypes.get_errno())}"
            raise ServiceError(problem, hint="It needs root, and in a container CAP_SYS_ADMIN")
        try:
            with socket.socket() as control:
                fcntl.ioctl(control, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))
            yield
        finally:
            if libc.setns(former.fileno(), _CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), former.name)


def build_launcher(owner: tuple[int, int], memory_bytes: int) -> list[str]:
    """Return the command by which root runs a program as an account. The kernel kills it first if memory runs out.

    Without systemd, only the heap of .NET can be limited.
    """
    limit = ["env", f"DOTNET_GCHeapHardLimit={memory_bytes:x}"]
    if _SYSTEMD.is_dir():
        properties = (f"MemoryMax={memory_bytes}", "MemorySwapMax=0", "CPUWeight=10", "IOWeight=10")
        limit = ["systemd-run", "--quiet", "--scope", "--collect", *(f"--property={each}" for each in properties)]
    first_victim = ["/bin/sh", "-c", 'echo 1000 >/proc/self/oom_score_adj; exec "$@"', "sh"]
    account = ["setpriv", f"--reuid={owner[0]}", f"--regid={owner[1]}", "--clear-groups"]
    return [*first_victim, *limit, "nice", "-n", "19", "ionice", "-t", "-c", "3", *account]
