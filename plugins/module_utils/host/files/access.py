# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells root whether another account can reach a directory."""

from __future__ import annotations

import contextlib
import os
import shlex
import typing as t
from pathlib import Path

from ...common.errors import Problem, Remedy, Shell


def check_for_node(directory: str, data: str) -> Problem | None:
    """Return why a trial node could not work below a directory. It runs as the owner and the group of ``data``."""
    if os.geteuid() != 0 or not os.path.isdir(data):
        return None
    owner = os.stat(data)
    closed = find_closed(Path(directory).resolve(), owner.st_uid, [owner.st_gid])
    return report_closed(closed, f"the owner of {data}", directory) if closed else None


def find_closed(directory: Path, uid: int | None, groups: t.Container[int]) -> str | None:
    """Return the first directory of a path that an account may not enter. ``uid``: None for one yet to be created."""
    existing = filter(os.path.isdir, map(str, [*reversed(directory.parents), directory]))
    return next((each for each in existing if not _may_enter(each, uid, groups)), None)


def report_closed(closed: str, account: str, path: str) -> Problem:
    return Problem(
        "closed-directory",
        f"{account} has no permission to enter {closed}, but must write to {path}",
        "Choose another directory, or change its permissions",
        remedies=[Remedy("To give all accounts access", Shell("", f"chmod o+x {shlex.quote(closed)}"))],
    )


def _may_enter(directory: str, uid: int | None, groups: t.Container[int]) -> bool:
    with contextlib.suppress(OSError):
        if os.getxattr(directory, "system.posix_acl_access"):  # more than the mode decides
            return True
    status = os.stat(directory)
    bit = 0o100 if status.st_uid == uid else 0o010 if status.st_gid in groups else 0o001
    return uid == 0 or bool(status.st_mode & bit)
