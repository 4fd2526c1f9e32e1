# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks a server's program for its version, without harm to the host or to a node that runs."""

from __future__ import annotations

import contextlib
import os
import pwd
import re
import stat
import typing as t
from pathlib import Path

from ...common import server_traits
from ...common.errors import ServiceError
from ...common.versions import is_release, parse_release
from ...host import procfs, programs
from ..running.server_start import is_node_program

if t.TYPE_CHECKING:
    from ..running.server_start import Start

NOBODY = 65534
_OF_RUNTIME = re.compile("DOTNET_(ROOT.*|SYSTEM_GLOBALIZATION_.+|BUNDLE_.+|ROLL_FORWARD)|LD_LIBRARY_PATH|MONO_PATH")
# Without these, 26 opens the node's log and deletes its old files (measured). eventstored of 5.0 lacks the first.
_WITHOUT_LOG = ("--disable-log-file", "--config=/dev/null")
_KURRENT = server_traits.traits(server_traits.find_newest_sample(server_traits.KURRENT)).executable


def ask(start: Start, pid: int | None = None) -> str:
    """Return the version that the program of a start prints; empty if it prints none. ``pid``: the running node."""
    if not start.program:
        return ""
    runtime = {name: value for name, value in start.environment.items() if _OF_RUNTIME.fullmatch(name)}
    account = _choose_account(start, pid, runtime.values()) if os.geteuid() == 0 else {}
    names = map(os.path.basename, (start.program, os.path.realpath(start.program)))
    flags = _WITHOUT_LOG if {_KURRENT, "KurrentDB"} & set(names) else ()
    environment = {"PATH": os.defpath, "HOME": "/nonexistent", **runtime}
    output = programs.said(start.program, "--version", *flags, fails=True, environment=environment, cwd="/", **account)
    found = re.search(r"version (\d+\.\d+\.\d+)", output)
    return found[1] if found else ""


def confirm(start: Start, wanted: str, pid: int | None = None) -> str:
    """Raise ServiceError if a start would run another version than ``wanted``. Return that, as a release if possible.

    A script is not asked, because it might start a node. Its node is compared once it answers.
    """
    said = ask(start, pid) if is_node_program(start.program) else ""
    if said and not is_release(said, wanted):
        raise ServiceError(
            f"expected version {wanted}, but the program is {said}",
            where=start.program,
            hint=f"Nothing was changed. Install {wanted}, or set version to that of the installed software",
        )
    return said if said and not parse_release(wanted) else wanted


def _choose_account(start: Start, pid: int | None, search_paths: t.Iterable[str]) -> dict[str, t.Any]:
    """Choose the account of the node, else of its unit, else of its files. Root runs only what it alone can change."""
    candidates: list[tuple[int, int]] = []
    if pid:
        with contextlib.suppress(OSError):  # it has just exited
            process = os.stat(f"{procfs.PROC}/{pid}")
            candidates.append((process.st_uid, process.st_gid))
    if start.user:
        candidates += _look_up(start.user)
    for path in (start.program, *filter(os.path.isabs, ":".join(search_paths).split(":"))):
        candidates += [*_list_owners(Path(path)), *_list_owners(Path(os.path.realpath(path)))]
    for uid, gid in candidates:
        if uid:
            groups: list[int] = []
            with contextlib.suppress(KeyError):  # a number without an account
                groups = os.getgrouplist(pwd.getpwuid(uid).pw_name, gid)
            return {"user": uid, "group": gid, "extra_groups": groups}
    return {}


def _look_up(user: str) -> list[tuple[int, int]]:
    try:
        entry = pwd.getpwuid(int(user)) if user.isdecimal() else pwd.getpwnam(user)
    except KeyError:
        return []
    return [(entry.pw_uid, entry.pw_gid)]


def _list_owners(path: Path) -> list[tuple[int, int]]:
    """List the accounts that can replace a file, the file's own first. NOBODY stands for a group, and for everyone."""
    owners = []
    for each in (*reversed(path.parents), path):
        try:
            status = each.stat()
        except OSError:
            break
        writers = stat.S_IWOTH | (stat.S_IWGRP if status.st_gid else 0)
        if status.st_uid:
            owners.append((status.st_uid, status.st_gid or NOBODY))
        elif status.st_mode & writers and not status.st_mode & stat.S_ISVTX:
            owners.append((NOBODY, status.st_gid or NOBODY))
        elif not status.st_mode & (stat.S_IXGRP | stat.S_IXOTH):
            break  # no other account gets any further
    return owners[::-1]
