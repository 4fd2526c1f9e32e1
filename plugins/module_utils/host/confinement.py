# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a temporary server and its host apart: a network and an account of its own, and little memory and priority."""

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
# For a server whose files belong to root. Debian keeps this number free, and unlike nobody, no service runs under it.
STRANGER = (65533, 65533)
_CAP_DAC_READ_SEARCH = 2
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


def can_pass_on_reading() -> bool:
    """Tell whether this process has the capability to read all files, which a container can lack."""
    found = re.search(r"^CapEff:\s+(\w+)", Path("/proc/self/status").read_text("utf-8"), re.MULTILINE)
    return bool(found and int(found[1], 16) >> _CAP_DAC_READ_SEARCH & 1)


def build_account_switch(owner: tuple[int, int], *, reads_all: bool = False) -> list[str]:
    """Return the command by which root runs a program as an account. With ``reads_all``, it can read what root can."""
    reading = ["--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"] if reads_all else []
    return ["setpriv", f"--reuid={owner[0]}", f"--regid={owner[1]}", "--clear-groups", *reading]


@contextlib.contextmanager
def lend_to_stranger(directories: t.Sequence[Path]) -> t.Iterator[None]:
    """Give root's directories and their files to STRANGER, and then take them back."""
    tops, group = [directory.resolve() for directory in directories], directories[0].stat().st_gid
    try:
        for path in reversed(list(_walk(tops))):  # a directory last, so that nothing in it can be exchanged meanwhile
            with contextlib.suppress(OSError):  # the caller sees whether the file system has obeyed
                os.chown(path, STRANGER[0], -1, follow_symlinks=False)
        yield
    finally:
        take_back(tops, group)


def take_back(tops: t.Sequence[Path], group: int = 0) -> None:
    """Give root what STRANGER has in these directories. Files that the server has made get ``group``."""
    for path in _walk(tops):
        found = path.lstat()
        if found.st_uid == STRANGER[0]:
            os.chown(path, 0, group if found.st_gid == STRANGER[1] else -1, follow_symlinks=False)


def _walk(tops: t.Sequence[Path]) -> t.Iterator[Path]:
    """Yield these directories and everything in them, without following a link."""
    for top in tops:
        yield top
        for parent, folders, files in os.walk(top):
            yield from (Path(parent, name) for name in (*folders, *files))


def build_limits(memory_bytes: int) -> list[str]:
    """Return the command by which root runs a program at the lowest priority, to be killed first if memory runs out.

    Without systemd, only the heap of .NET can be limited.
    """
    limit = ["env", f"DOTNET_GCHeapHardLimit={memory_bytes:x}"]
    if _SYSTEMD.is_dir():
        properties = (f"MemoryMax={memory_bytes}", "MemorySwapMax=0", "CPUWeight=10", "IOWeight=10")
        limit = ["systemd-run", "--quiet", "--scope", "--collect", *(f"--property={each}" for each in properties)]
    first_victim = ["/bin/sh", "-c", 'echo 1000 >/proc/self/oom_score_adj; exec "$@"', "sh"]
    return [*first_victim, *limit, "nice", "-n", "19", "ionice", "-t", "-c", "3"]
