# SPDX-License-Identifier: GPL-3.0-or-later
"""What a backup asks of a running node apart from its files: the lock against stops, and the state of its process."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path
from types import SimpleNamespace

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup, store


class Stops:
    """The lock against stops. ``steps``: what was asked of it. ``when_locked`` runs once the lock is taken."""

    def __init__(self, version: str) -> None:
        self._version, self.answers = version, True
        self.warnings: list[str] = []
        self.steps: list[str] = []
        self.when_locked: t.Callable[[], object] = lambda: None

    def target(self, name: str) -> SimpleNamespace:
        return SimpleNamespace(name=name)

    def version(self, _node: object) -> str:
        if not self.answers:
            raise ServiceError("no answer")
        return self._version

    def require_current(self, _node: object) -> None:
        self.steps.append("catch up")

    @contextlib.contextmanager
    def held(self, _node: object) -> t.Iterator[t.Callable[[], None]]:
        self.steps.append("lock")
        self.when_locked()
        yield lambda: self.steps.append("renew")
        self.steps.append("unlock")


class Machine(node_backup.LocalMachine):
    """This machine, as if a server had the database open."""

    is_scavenging = is_archived = False

    def find_activity(self, _data_dirs: move_aside.DataDirectories) -> node_backup.Activity:
        return node_backup.Activity(is_open=True, is_scavenging=self.is_scavenging)

    def has_archive(self, _db: Path, _version: str) -> bool:
        return self.is_archived


class RunningNode:
    """Makes the files in ``db`` the ``source`` of a backup of the cluster orders."""

    def __init__(self, db: Path, backups: Path, version: str = "26.1.0") -> None:
        self.db, self.index = db, db / "index"
        self.backups, self.stops, self.machine = store.Store(str(backups), "orders"), Stops(version), Machine()

    @property
    def source(self) -> node_backup.Source:
        data_dirs = {"db": self.db, "index": self.index}
        return node_backup.Source(data_dirs, self.backups, t.cast("t.Any", self.stops), self.machine)
