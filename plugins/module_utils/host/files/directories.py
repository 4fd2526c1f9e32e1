# SPDX-License-Identifier: GPL-3.0-or-later
"""Directories on the managed host, made and given away through descriptors.

No link is followed that the services' account could have put on the way. What root reads, appends to or signals by lies
where that account cannot write.
"""

from __future__ import annotations

import contextlib
import errno
import grp
import os
import pwd
import shlex
import stat
import typing as t

from ...common.errors import Remedy, ServiceError, Shell
from . import atomic
from .links import MAX_LINKS, split_steps

# What a file system makes in its root, and its check needs.
KEPT = frozenset({"lost+found"})

# A controller with macOS has no O_PATH.
_STEP = getattr(os, "O_PATH", os.O_RDONLY) | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC
_READ = os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC


class Others(t.NamedTuple):
    """The untrusted users: everybody but root and the user of this process, or only the ``account`` of a service.

    ``groups`` are those of that account. An account of -1 is ours, and no one is distrusted.
    """

    account: int | None = None
    groups: frozenset[int] = frozenset()

    @classmethod
    def of(cls, uid: int, gid: int) -> Others:
        """Return the account that services run under."""
        if os.geteuid() != 0 or uid in (-1, 0):
            return cls(-1)
        gids = {gid}
        with contextlib.suppress(KeyError):
            user = pwd.getpwuid(uid)
            gids.update((user.pw_gid, *(group.gr_gid for group in grp.getgrall() if user.pw_name in group.gr_mem)))
        return cls(uid, frozenset(gids))

    def may_replace_in(self, status: os.stat_result) -> bool:
        """Tell whether one of them can put something else in the place of what lies in this directory."""
        if self.account == -1:
            return False
        if self.may_have_made(status) if self.account is None else status.st_uid == self.account:
            return True
        in_group = self.account is None or status.st_gid in self.groups
        writes = status.st_mode & (0o022 if in_group else 0o002)
        return bool(writes) and not status.st_mode & stat.S_ISVTX

    def may_have_made(self, link: os.stat_result) -> bool:
        return self.account != -1 and link.st_uid not in (0, os.geteuid())


class _Walk:
    """The way from the root directory to another one, step by step."""

    def __init__(self, path: str, untrusted: Others) -> None:
        self._path = path
        self._untrusted = untrusted
        self._todo = split_steps(os.path.normpath(path))
        self._links = 0
        self._is_safe = True  # who is not trusted could replace nothing on the way
        self.at = os.open("/", _STEP)

    def go(self, *, make: int | None) -> bool:
        """Walk to the directory, so that ``at`` is its descriptor; False if it is missing.

        ``make``: the mode of a new one.
        """
        while self._todo:
            self._is_safe = self._is_safe and not self._untrusted.may_replace_in(os.fstat(self.at))
            name = self._todo.pop()
            if name == ".." and not self._is_safe:
                raise _make_refusal(
                    self._path, "a symbolic link in the path leads out of a directory that another account can write to"
                )
            try:
                self._step(name)
            except FileNotFoundError:
                if make is None:
                    return False
                with contextlib.suppress(FileExistsError):
                    os.mkdir(name, 0o755 if self._todo else make, dir_fd=self.at)
                    atomic.sync_descriptor(self.at)
                self._step(name)
        return True

    def _step(self, name: str) -> None:
        try:
            inner = os.open(name, _STEP, dir_fd=self.at)
        except OSError as error:
            if error.errno not in (errno.ENOTDIR, errno.ELOOP):
                raise
            self._follow(name)
        else:
            os.close(self.at)
            self.at = inner

    def _follow(self, name: str) -> None:
        status = os.stat(name, dir_fd=self.at, follow_symlinks=False)
        if not stat.S_ISLNK(status.st_mode):
            raise ServiceError("exists, but is not a directory", where=self._path, hint="Move it away")
        if self._untrusted.may_have_made(status) or not self._is_safe:
            raise _make_refusal(self._path, f"{name} is a link that another account could have created")
        self._links += 1
        if self._links > MAX_LINKS:
            raise _make_refusal(self._path, f"more than {MAX_LINKS} links lead to it")
        target = os.readlink(name, dir_fd=self.at)
        if target.startswith("/"):
            os.close(self.at)
            self.at = os.open("/", _STEP)
        self._todo += split_steps(target)


@contextlib.contextmanager
def opened(path: str, untrusted: Others, *, make: int | None = None) -> t.Iterator[int | None]:
    """Yield a descriptor of the directory; None if it is missing. ``make``: make it with this mode, parents 0755."""
    walk = _Walk(path, untrusted)
    try:
        if not walk.go(make=make):
            yield None
            return
        descriptor = os.open(".", _READ, dir_fd=walk.at)
        try:
            yield descriptor
        finally:
            os.close(descriptor)
    finally:
        os.close(walk.at)


def is_given(path: str, owner: tuple[int, int], known: t.Collection[str]) -> bool:
    """Tell whether the directory exists and belongs to the owner; raise ServiceError if it must not be given away.

    It must not if it holds another user's files. ``known``: nested directories, which are given one by one.
    """
    with opened(path, Others.of(*owner)) as descriptor:
        if descriptor is None:
            return False
        if _belongs_to(os.fstat(descriptor), owner):
            return True
        _refuse_foreign(descriptor, path, owner[0], known)
        return False


def give(path: str, owner: tuple[int, int], known: t.Collection[str]) -> None:
    """Make the directory, and give it to the owner; -1 leaves user or group as it is."""
    with opened(path, Others.of(*owner), make=0o750) as descriptor:
        if descriptor is not None and not _belongs_to(os.fstat(descriptor), owner):
            _refuse_foreign(descriptor, path, owner[0], known)
            os.fchown(descriptor, *owner)
            atomic.sync_descriptor(descriptor)


def is_kept(path: str, owner: tuple[int, int]) -> bool:
    """Tell whether the directory is there, and the services' account can read it and not write to it."""
    with opened(path, Others.of(*owner)) as descriptor:
        return descriptor is not None and _is_kept(os.fstat(descriptor), owner)


def keep(path: str, owner: tuple[int, int]) -> None:
    """Make a directory that the services' account only reads, or take one back from it."""
    with opened(path, Others.of(*owner), make=0o755 if owner[1] == -1 else 0o750) as descriptor:
        if descriptor is None or _is_kept(os.fstat(descriptor), owner):
            return
        is_open = Others.of(*owner).may_replace_in(os.fstat(descriptor))
        os.fchown(descriptor, 0 if is_open else -1, owner[1])
        if is_open or Others.of(*owner).may_replace_in(os.fstat(descriptor)):  # also through its new group
            os.fchmod(descriptor, os.fstat(descriptor).st_mode & 0o7755)
        atomic.sync_descriptor(descriptor)


def _belongs_to(status: os.stat_result, owner: tuple[int, int]) -> bool:
    return all(wanted in (-1, found) for wanted, found in zip(owner, (status.st_uid, status.st_gid)))


def _is_kept(status: os.stat_result, owner: tuple[int, int]) -> bool:
    if os.geteuid() != 0 or owner[0] in (-1, 0):
        return True
    is_read = owner[1] in (-1, status.st_gid) or status.st_mode & 0o005 == 0o005
    return is_read and not Others.of(*owner).may_replace_in(status)


def _refuse_foreign(descriptor: int, path: str, uid: int, known: t.Collection[str]) -> None:
    owner = os.fstat(descriptor).st_uid
    if uid in (-1, owner):
        return
    for name in sorted(os.listdir(descriptor)):
        other = os.stat(name, dir_fd=descriptor, follow_symlinks=False).st_uid
        if name != "lost+found" and other != uid and os.path.join(path, name) not in known:
            raise ServiceError(
                f"belongs to user {owner}, but contains {name} of user {other}",
                where=path,
                hint="It was not changed. Choose another directory",
                remedies=[
                    Remedy("If the services own all its content", Shell("", f"chown -R {uid} {shlex.quote(path)}"))
                ],
            )


def _make_refusal(path: str, problem: str) -> ServiceError:
    return ServiceError(
        problem,
        where=path,
        hint="Nothing was done. Set the path to the link's target, or remove the link. A link is followed if "
        "root owns it and only root can write to its directory",
    )
