# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The directory of an export: new or empty, and closed to servers until its database is whole.

While an export is unfinished, ``truncate.chk`` is a directory. A server must open that file at its start, so it can
neither take the export for a whole database nor begin an empty one there.
"""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import checkpoints, disk, gate
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import TRUNCATE, WRITER
from ansible_collections.eventstore.cluster.plugins.module_utils.database.move_aside import INDEX
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic

_OPTION = "export_path"


def require_apart(path: Path, variable: str, repository: str = "") -> None:
    """Raise ConfigError for a path that is relative, or lies in a database or in a repository that is a directory."""
    if not path.is_absolute():
        raise ConfigError(f"expected an absolute path, got {path}", where=variable)
    for parent in path.resolve().parents:
        if os.path.exists(parent / WRITER) or (repository.startswith("/") and parent == Path(repository).resolve()):
            hint = "Nothing was changed. Choose a directory outside of it"
            raise ConfigError(
                f"{path} is inside {parent}, which has a database or its backups", where=variable, hint=hint
            )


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
            uid, gid = accounts.resolve_ids(user, group, check_mode=False)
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

    def describe_owner(self) -> str:
        """Return the owner as USER:GROUP."""
        return f"{accounts.get_user_name(self.owner[0])}:{accounts.get_group_name(self.owner[1])}"

    @contextlib.contextmanager
    def open(self) -> t.Iterator[None]:
        """Mark the directory as unfinished, and keep other accounts and other exports out of it."""
        atomic.make_directory(self.path.parent)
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


__all__ = ["Destination", "require_apart"]
