# SPDX-License-Identifier: GPL-3.0-or-later
"""The directory of an export: new or empty, and closed to servers until its database is whole.

While an export is unfinished, ``truncate.chk`` is a directory. A server must open that file at its start, so it can
neither take the export for a whole database nor begin an empty one there.
"""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

from ...common.data_files import WRITER
from ...common.errors import ConfigError, ServiceError
from ...database import checkpoints, disk, gate
from ...database.checkpoints import TRUNCATE
from ...database.move_aside import INDEX
from ...host import accounts
from ...host.files import atomic, git_ignore
from ..backup import node_copy

_OPTION = "export_path"
DRILL_STATE = "drill.json"
_KEPT_FREE = 0.1  # of a disk that a node's own data are on


def require_apart(path: Path, variable: str, *backups: str) -> None:
    """Raise ConfigError for a path that is relative, or lies in a database, a drill, or a directory of ``backups``."""
    if not path.is_absolute():
        raise ConfigError(f"expected an absolute path, got {path}", where=variable)
    if path.is_symlink() and not path.exists():
        raise ConfigError(f"{path} is a link to {path.resolve()}, which does not exist", where=variable)
    taken = [Path(each).resolve() for each in backups if each.startswith("/")]
    for parent in (*{path.resolve()}.intersection(taken), *path.resolve().parents):
        if parent in taken or any(os.path.exists(parent / name) for name in (WRITER, DRILL_STATE)):
            problem = f"{path} is inside {parent}, which has a database or its backups"
            raise ConfigError(problem, where=variable, hint="Nothing was changed. Choose a directory outside of it")


def require_room(directory: Path, needed: int, size: int, data: t.Iterable[str]) -> None:
    """Raise NoSpace unless ``needed`` bytes are free, and a node on the same disk can go on growing."""
    note = ""
    if any(
        os.path.exists(each) and os.stat(each).st_dev == directory.stat().st_dev
        for each in (Path(it, WRITER) for it in data)
    ):
        found = os.statvfs(directory)
        needed += min(int(_KEPT_FREE * found.f_blocks * found.f_frsize), size)
        note = "This includes room for the node's own data, which are on the same disk. "
    node_copy.require_space(directory, needed, note=note)


def make_parents(path: Path) -> None:
    """Create the missing directories above a path so that a node's account can pass them, whatever root's umask."""
    usual = os.umask(0o022)
    try:
        atomic.make_directory(path.parent)
    finally:
        os.umask(usual)


class Destination:
    """The directory ``path``, and the ``owner`` that it gets. ``work``: for temporary files."""

    def __init__(self, path: Path, owner: str, data: t.Iterable[str]) -> None:
        """Check the directory and the owner, and change nothing. ``data``: the directories of this host's nodes."""
        self.path, self.work = path, path / TRUNCATE
        self._require_free()
        models = [*(Path(each, WRITER) for each in data), self.work, path]
        like = next((each.stat() for each in models if os.path.exists(each)), None)
        self.owner = (like.st_uid, like.st_gid) if like else (os.geteuid(), os.getegid())
        if owner:
            user, _colon, group = owner.partition(":")
            uid, gid = accounts.resolve_ids(user, group, is_dry_run=False)
            self.owner = (self.owner[0] if uid < 0 else uid, uid if gid < 0 else gid)
        if os.geteuid() not in (0, self.owner[0]):
            raise ServiceError(f"only root can give the files to {self.describe_owner()}", hint="Add --become")

    @property
    def is_begun(self) -> bool:
        """True if an interrupted export has left its files here."""
        return self.work.is_dir() and not (self.work.is_symlink() or (self.path / INDEX).is_symlink())

    def _require_free(self) -> None:
        """Raise ServiceError unless the directory is new or empty, or has an interrupted export."""
        names = sorted(set(os.listdir(self.path)) - {"lost+found"}) if os.path.lexists(self.path) else []
        if names and not self.is_begun:
            found = "a database" if WRITER in names else gate.list_names(names)
            hint = "Nothing was changed. An export overwrites nothing, so choose another directory"
            raise ServiceError(
                f"expected a new or empty directory, but {self.path} has {found}", where=_OPTION, hint=hint
            )

    def require_room(self, needed: int, size: int, data: t.Iterable[str]) -> None:
        """Do ``require_room`` for the disk of this directory, which need not exist yet."""
        require_room(next(each for each in (self.path, *self.path.parents) if each.exists()), needed, size, data)

    def describe_owner(self) -> str:
        """Return the owner as USER:GROUP."""
        return f"{accounts.get_user_name(self.owner[0])}:{accounts.get_group_name(self.owner[1])}"

    @contextlib.contextmanager
    def open(self) -> t.Iterator[None]:
        """Mark the directory as unfinished, and keep other accounts and other exports out of it."""
        make_parents(self.path)
        if git_ignore.is_in_repository(self.path):
            git_ignore.add_directory(self.path)
        atomic.make_directory(self.path, 0o700)
        with disk.lock_directory(self.path, "another export is writing there"):
            self._require_free()
            gate.require_unused(self.path)
            atomic.make_directory(self.work, 0o700)
            os.chown(self.work, *self.owner)  # from which a later run takes its default
            os.chown(self.path, os.geteuid(), -1)
            self.path.chmod(0o700)
            yield

    def finish(self, positions: t.Mapping[str, int]) -> None:
        """Write the checkpoints, give all files to the owner, and then open the directory to a server."""
        for name, position in positions.items():
            if name != TRUNCATE:
                atomic.write(self.path / name, checkpoints.encode(position), mode=0o600)
        for name in (*gate.survey(self.path).known, INDEX):
            os.chown(self.path / name, *self.owner, follow_symlinks=False)
        atomic.sync_tree(self.path)
        os.chown(self.path, *self.owner)
        gate.remove_scratch(self.work)
        atomic.write(self.work, checkpoints.encode(-1), mode=0o600, owner=self.owner)  # a server would create it too
