# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands the files of a Windows host to the steps of a restore."""

from __future__ import annotations

import contextlib
import functools
import ntpath
import typing as t
from pathlib import Path

from ...module_utils.common.errors import ServiceError
from ...module_utils.common.paths import normalize_path
from ...module_utils.config import document
from ...module_utils.config.options import VERSIONS
from ...module_utils.config.settings import Settings, Unknown, build_settings
from ...module_utils.database import history_marker, index_directory, move_aside, ownership
from ...module_utils.database.data_directory import MARK, is_known_file
from ...module_utils.recovery.backup import catalog
from ...module_utils.recovery.restore.choice.sources import LogQuery
from ...module_utils.recovery.restore.steps import node_restore
from ...module_utils.recovery.restore.steps.node_restore import Look, Order, RestoreOutcome
from ...module_utils.service.starting import holds
from ...module_utils.service.starting.place import make_place
from ..common.windows_host import WindowsHost
from .backups import WindowsStore, mount_data
from .disk import WindowsDisk
from .files import read_file_text
from .mirror import LOG, Mirror, open_mirror
from .servers import parse_options


def look(host: WindowsHost, query: LogQuery, orders: t.Sequence[Order]) -> Look:
    """Do as ``node_restore.look``. Staged files are not reported, because each run checks them again."""
    for order in orders:
        with _open_target(host, order) as (_mirror, target):
            node_restore.require_would_keep_data(target, is_whole_cluster=True)
    with open_mirror(host) as mirror:
        return Look(catalog.describe(WindowsStore.open(mirror, query.path, query.cluster)))


def restore_backup(host: WindowsHost, order: Order, *, only_copies: bool = False) -> RestoreOutcome:
    with _open_target(host, order) as (mirror, target):
        done = node_restore.put_backup(target, only_copies=only_copies, check=host.is_dry_run)
        return done._replace(previous=mirror.translate(done.previous))


def confirm(host: WindowsHost, order: Order) -> None:
    with _open_target(host, order) as (_mirror, target):
        node_restore.require_as_planned(target)


def finish(host: WindowsHost, order: Order) -> bool:
    with _open_target(host, order) as (_mirror, target):
        return node_restore.record_end(target, check=host.is_dry_run)


@contextlib.contextmanager
def _open_target(host: WindowsHost, order: Order) -> t.Iterator[tuple[Mirror, node_restore.Target]]:
    with open_mirror(host) as mirror:
        db, index = mount_data(mirror, {"data": order.data, "index": order.index})
        config = str(mirror.mount_file(order.config, where="config")) if order.config else ""
        mirror.look(db, LOG)
        # In this order they are written: of a restore that is killed between two of them, the next run must know.
        notes = [holds.locate_restore(config), db / MARK, history_marker.locate_marks_note(config)] if config else []
        mirror.watch(*(notes or [db / MARK]))
        mirrored = order._replace(data=str(db), index=str(index), config=config)
        backups = WindowsStore.open(mirror, order.path, order.cluster["name"])
        yield mirror, node_restore.Target(mirrored, backups, WindowsNode(mirror, order, db, index))


class WindowsNode:
    """A ``Node`` of a Windows host. Its JSON files and its master keys are not read."""

    def __init__(self, mirror: Mirror, order: Order, db: Path, index: Path) -> None:
        self._mirror, self._order, self._db, self._index = mirror, order, db, index

    @functools.cached_property
    def _text(self) -> str:
        """The content of the node's file; empty if it has none."""
        return (read_file_text(self._mirror.host, self._order.config) or "") if self._order.config else ""

    def require_safe_index(self) -> None:
        names = [entry.name for entry in self._mirror.look(self._index) if not entry.is_directory]
        for problem in index_directory.check_file_names(self._mirror.spell(self._index), names):
            raise ServiceError.of(problem)

    def require_own(self) -> None:
        mirror, config, text = self._mirror, self._order.config, self._text
        place = make_place(parse_options("database", VERSIONS[-1], text, config), config) if text else None
        in_use = ownership.Directories(place.db, place.index) if place else None
        planned = ownership.Directories(mirror.locate(self._db), mirror.locate(self._index))
        ownership.require_own(planned, in_use, None, WindowsPaths(mirror), node_restore.REFUSED)

    def read_settings(self, options: t.Mapping[str, t.Any] | None = None) -> Settings:
        order = self._order
        if options:
            return build_settings(order.version, options, order.environment)
        found = {} if document.is_blank(self._text) else document.load_first_mapping(self._text)
        file = Unknown(f"{order.config}, which is not a YAML mapping") if found is None else found
        return build_settings(order.version, file, order.environment, where=str(order.config))

    def read_keys(self, settings: Settings) -> None:  # noqa: ARG002 -- as in Node
        return None


class WindowsPaths:
    """The ``Paths`` of a Windows host. Two paths of one directory count as two."""

    def __init__(self, mirror: Mirror) -> None:
        self._mirror = mirror

    def is_same(self, one: str, other: str) -> bool:
        return normalize_path(one, windows=True) == normalize_path(other, windows=True)

    def find_parent(self, directory: str) -> str:
        return ntpath.dirname(directory)

    def has_database(self, directory: str) -> bool:
        return self._mirror.has_database(directory)

    def has_files(self, directory: str) -> bool:
        return any(is_known_file(entry.name) for entry in self._mirror.look(self._mirror.mount(directory), LOG))


def put_aside(mirror: Mirror, db: Path, index: Path) -> str:
    """Move the data of a stopped node aside, and return the directory of the host that has them now."""
    return mirror.locate(Path(move_aside.put_aside(str(db), str(index), WindowsDisk(mirror))))
