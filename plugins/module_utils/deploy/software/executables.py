# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells from the first bytes of a program whether this Linux machine can start it. elf(5).

The vendor builds for x64 and ARM, for glibc and musl, and for macOS, and the program has the same name in all of them.
"""

from __future__ import annotations

import contextlib
import os
import re
import struct
from pathlib import Path

HEAD_BYTES = 4096
REMEDY = "Use the vendor's build for this host's system and processor"
# Emulators, such as QEMU, register there for programs of other processors.
EMULATORS = Path("/proc/sys/fs/binfmt_misc")

_ELF_64 = b"\x7fELF\x02\x01"  # little-endian, as all of the vendor's builds are
_MACH_O = (b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe")
_PROCESSORS = {62: "x86_64", 183: "aarch64"}
_INTERPRETER = 3  # PT_INTERP


def read_head(path: str) -> bytes:
    """Return the first bytes of a program; none if it cannot be read."""
    with contextlib.suppress(OSError), open(path, "rb") as stream:
        return stream.read(HEAD_BYTES)
    return b""


def is_python(head: bytes) -> bool:
    """Tell whether a program is written in Python, as the lab's stand-in is, and so needs nothing that .NET needs."""
    return bool(re.match(rb"#!\S*/python[\d.]*\s", head))


def explain_misfit(head: bytes) -> str:
    """Say why a program that begins with ``head`` cannot start here; empty if it can, or if that is not known."""
    if head.startswith(_MACH_O):
        return "is a program for macOS"
    if not head.startswith(_ELF_64) or len(head) < 64:
        return ""
    built_for, own = _PROCESSORS.get(int.from_bytes(head[18:20], "little")), os.uname().machine
    if built_for and built_for != own:
        return "" if _is_emulated(head) else f"is a program for {built_for}, and this host is {own}"
    loader = _read_loader(head)
    if loader and not os.path.exists(loader):
        return f"needs the C library with {loader}, which this host does not have"
    return ""


def _is_emulated(head: bytes) -> bool:
    for path in EMULATORS.glob("*"):
        with contextlib.suppress(OSError):
            text = path.read_text("ascii", "replace")
            magic = text.partition("\nmagic ")[2]
            if text.startswith("enabled") and magic.startswith(head[:4].hex()) and magic[36:40] == head[18:20].hex():
                return True
    return False


def _read_loader(head: bytes) -> str:
    """Return the path of the dynamic loader; empty if the program has none, or it is not among these bytes."""
    table, entry_bytes, entries = struct.unpack_from("<Q14xHH", head, 32)
    for number in range(entries):
        entry = head[table + number * entry_bytes :][:40]
        if len(entry) < 40:
            break
        kind, start, length = struct.unpack("<I4xQ16xQ", entry)
        if kind == _INTERPRETER and start + length <= len(head):
            return os.fsdecode(head[start : start + length].partition(b"\0")[0])
    return ""
