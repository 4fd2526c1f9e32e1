# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of accounts. In a container a process can have a uid or gid that no account or group has: it goes by number."""

from __future__ import annotations

import contextlib
import grp
import os
import pwd
import typing as t
from pathlib import Path

from ..common.errors import ServiceError
from .programs import Program

# The number of an account that an earlier task would make, were this not check mode; no one's files have it.
NOT_YET_MADE = -2
_PROTECTED = ("/home/", "/root", "/run/user/")  # by ProtectHome= of systemd


def get_user_name(uid: int) -> str:
    """Return the account of a uid, or the number as text."""
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def get_group_name(gid: int) -> str:
    """Return the group of a gid, or the number as text."""
    try:
        return grp.getgrgid(gid).gr_name
    except KeyError:
        return str(gid)


def get_own_account() -> pwd.struct_passwd:
    """Return the account of this process; if it has none, make one up from its uid, gid and HOME."""
    uid = os.geteuid()
    try:
        return pwd.getpwuid(uid)
    except KeyError:
        home = os.environ.get("HOME", "/")
        return pwd.struct_passwd((str(uid), "*", uid, os.getegid(), "", home, "/bin/sh"))


def is_denied(path: str, user: str, group: str | None) -> bool:
    """Tell whether a file or directory is known to be unreadable to an account. The kernel decides, so ACLs count."""
    with contextlib.suppress(OSError):
        parents = {*Path(path).parents, *Path(os.path.realpath(path)).parents}
        is_public = os.stat(path).st_mode & 0o004 and all(parent.stat().st_mode & 0o001 for parent in parents)
        return not is_public and _fails_test("-r", path, user, group)
    return False


def is_unwritable(directory: str, user: str, group: str | None) -> bool:
    """Tell whether an account is known to be unable to write in a directory, or to create it if it is missing."""
    existing = next(filter(os.path.exists, [directory, *map(str, Path(directory).parents)]))
    # In the sandbox of a scheduled job, a directory can be read-only for this process and not for the node.
    return os.access(existing, os.W_OK) and _fails_test("-w", existing, user, group)


def _fails_test(flag: str, path: str, user: str, group: str | None) -> bool:
    """Run test(1) as an account. Only root can, so for anyone else nothing is known to fail."""
    with contextlib.suppress(KeyError, OSError):
        account = pwd.getpwnam(user)
        if os.geteuid() == 0:
            gid = grp.getgrnam(group).gr_gid if group else account.pw_gid
            command, groups = ["/usr/bin/test", flag, path], os.getgrouplist(user, gid)
            return Program(command, user=account.pw_uid, group=gid, extra_groups=groups).wait() == 1
    return False


def may_be_service_home(path: str) -> bool:
    """Tell whether a home is one that a sandboxed service can use, and not a placeholder that must stay as it is."""
    placeholders = ("/nonexistent", "/var/empty", "/dev/null")
    return os.path.isabs(path) and not path.startswith((*_PROTECTED, *placeholders))


def open_home(user: str | None) -> str:
    """Return the account's home if the account owns it and a sandboxed service can write there; else ""."""
    with contextlib.suppress(KeyError, OSError):
        account = pwd.getpwnam(user) if user else get_own_account()
        is_hidden = account.pw_dir.startswith(_PROTECTED)
        return "" if is_hidden or os.stat(account.pw_dir).st_uid != account.pw_uid else account.pw_dir
    return ""


def resolve_ids(user: str | None, group: str | None, *, is_dry_run: bool) -> tuple[int, int]:
    """Return the uid and gid of a user and a group, by default the user's own group; -1 where none is given."""
    if user and not group:
        with contextlib.suppress(KeyError):  # a number, or it is still to be made
            group = str(pwd.getpwnam(user).pw_gid)
    return (
        _look_up_id("owner", user, lambda name: pwd.getpwnam(name).pw_uid, is_dry_run),
        _look_up_id("group", group, lambda name: grp.getgrnam(name).gr_gid, is_dry_run),
    )


def _look_up_id(option: str, name: str | None, look_up: t.Callable[[str], int], is_dry_run: bool) -> int:
    if not name:
        return -1
    if name.isascii() and name.isdigit():
        return int(name)
    try:
        return look_up(name)
    except KeyError:
        if is_dry_run:
            return NOT_YET_MADE
        raise ServiceError(
            f"{option} is {name!r}, which does not exist on this host", hint="Create it first, or fix the name"
        ) from None
