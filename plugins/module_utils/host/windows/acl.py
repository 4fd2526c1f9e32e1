# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads Windows security descriptors (SDDL), and builds the commands that set permissions."""

from __future__ import annotations

import re
import typing as t

LOCAL_SERVICE = "S-1-5-19"
ALIASES = {
    "AN": "S-1-5-7",
    "AU": "S-1-5-11",
    "BA": "S-1-5-32-544",
    "BG": "S-1-5-32-546",
    "BU": "S-1-5-32-545",
    "CO": "S-1-3-0",
    "IU": "S-1-5-4",
    "LS": LOCAL_SERVICE,
    "NS": "S-1-5-20",
    "NU": "S-1-5-2",
    "SU": "S-1-5-6",
    "SY": "S-1-5-18",
    "WD": "S-1-1-0",
}
# LOCAL SERVICE is of each of these: Everyone, SERVICE, Authenticated Users, Users.
_ITS_GROUPS = {LOCAL_SERVICE, "S-1-1-0", "S-1-5-6", "S-1-5-11", "S-1-5-32-545"}

ALL, EXECUTE, WRITE, READ = 0x10000000, 0x20000000, 0x40000000, 0x80000000
# What the letters of a permission stand for (sddl.h, winnt.h).
_RIGHTS = {"GA": ALL, "GX": EXECUTE, "GW": WRITE, "GR": READ}
_RIGHTS |= {"FA": 0x1F01FF, "FR": 0x120089, "FW": 0x120116, "FX": 0x1200A0}
_RIGHTS |= {"CC": 0x1, "DC": 0x2, "LC": 0x4, "SW": 0x8, "RP": 0x10, "WP": 0x20, "DT": 0x40, "LO": 0x80, "CR": 0x100}
_RIGHTS |= {"SD": 0x10000, "RC": 0x20000, "WD": 0x40000, "WO": 0x80000}
_READING = 0x1 | ALL | READ
# To write to a file or add one to a directory, to remove, and to change permissions or owner.
_CHANGING = 0x2 | 0x40 | 0x10000 | 0x40000 | 0x80000 | ALL | WRITE

_DACL = re.compile(r"(?:O:[^:]+(?:G:[^:]+)?|G:[^:]+)?D:([A-Z_]*)((?:\([^()]*\))*)")


class Entry(t.NamedTuple):
    """One entry of an ACL: kind (A allows, D denies), flags, permissions as the bits of a number, SID."""

    kind: str
    flags: tuple[str, ...]
    rights: int
    sid: str


def parse_entries(sddl: str) -> list[Entry] | None:
    """The entries of a descriptor; None if it cannot be read."""
    found = _DACL.match(sddl)
    if not found:
        return None
    read = []
    for written in re.findall(r"\(([^()]*)\)", found[2]):
        parts = [part.strip().upper() for part in written.split(";")]
        try:
            kind, flags, rights, _object, _inherited, sid = parts[:6]
            read.append(Entry(kind, tuple(re.findall("..", flags)), _parse_bits(rights), ALIASES.get(sid, sid)))
        except (ValueError, KeyError):
            return None
    return read


def _parse_bits(rights: str) -> int:
    if re.fullmatch("0X[0-9A-F]{1,8}", rights):
        return int(rights, 16)
    bits = 0
    for letters in re.findall("..", rights):
        bits |= _RIGHTS[letters]
    return bits


def is_for_local_service(sddl: str) -> bool:
    """Tell whether this descriptor lets LOCAL SERVICE read its file or directory."""
    own = [entry for entry in parse_entries(sddl) or () if "IO" not in entry.flags]  # the others hold for what is in it
    return _permit(own, _READING)


def is_for_administrators_only(sddl: str) -> bool:
    """Tell whether this descriptor permits nothing to others than Administrators and SYSTEM. No ACL permits all."""
    entries = parse_entries(sddl) or []
    allowed = {entry.sid for entry in entries if entry.kind != "D"}
    return bool(entries) and allowed <= {ALIASES["BA"], ALIASES["SY"]}


def may_local_service_change(sddl: str) -> bool:
    """Tell whether this descriptor lets LOCAL SERVICE replace its file or directory, or add to it."""
    return _permit(parse_entries(sddl) or (), _CHANGING)


def may_local_service_write(sddl: str) -> bool:
    """Tell whether this descriptor lets LOCAL SERVICE add, change and delete the files in its directory."""
    for_files = [entry for entry in parse_entries(sddl) or () if "OI" in entry.flags]
    own = [entry for entry in parse_entries(sddl) or () if "IO" not in entry.flags]
    return (
        _permit(own, 0x2 | ALL | WRITE) and _permit(for_files, 0x2 | ALL | WRITE) and _permit(for_files, 0x10000 | ALL)
    )


def may_local_service_listen(sddl: str) -> bool:
    """Tell whether this descriptor of a URL reservation lets LOCAL SERVICE listen there."""
    return _permit(parse_entries(sddl) or (), EXECUTE | ALL)


def protect(path: str, *, writable: bool) -> list[str]:
    """Return the command that restricts a directory to administrators, SYSTEM and LOCAL SERVICE."""
    full = [f"*{ALIASES[alias]}:(OI)(CI)F" for alias in ("BA", "SY")]
    return ["icacls.exe", path, "/inheritance:r", "/grant:r", *full, _format_permission(writable=writable)]


def grant(path: str, *, writable: bool, sid: str = LOCAL_SERVICE) -> list[str]:
    """Return the command that adds permissions for an account to the ACL of a directory."""
    return ["icacls.exe", path, "/grant", _format_permission(writable=writable, sid=sid)]


def _format_permission(*, writable: bool, sid: str = LOCAL_SERVICE) -> str:
    return f"*{sid}:(OI)(CI){'M' if writable else 'RX'}"


def _permit(found: t.Iterable[Entry], bits: int) -> bool:
    """Tell whether the entries for LOCAL SERVICE allow one of these permissions, and none denies one."""
    return {entry.kind for entry in found if entry.sid in _ITS_GROUPS and entry.rights & bits} == {"A"}
