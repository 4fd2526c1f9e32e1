# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the logs of a machine that a cut can come from: backups, the nodes' own, and those that restores put aside."""

from __future__ import annotations

import functools
import os
import time
import typing as t
from dataclasses import dataclass, field, replace
from pathlib import Path

from ....common import data_files
from ....common.errors import ServiceError
from ....common.times import format_stamp
from ....database import data_directory, exchange, history_marker
from ....database.backup_manifest import Backup, BackupName
from ....database.lineage import ORIGINAL_HISTORY, History
from ....database.log.points import Point, parse_point, read_time
from ....database.log.reader import Cache, Log
from ....database.move_aside import DB, INDEX, locate_data_directories
from ...backup import store
from ...backup.compatibility import require_readable

BACKUP, NODE, ASIDE = "backup", "node", "aside"
REPOSITORY = "the repository"  # in place of the name of a host
_CLOCK_SKEW_S = 300


class LogQuery(t.NamedTuple):
    """Which logs of a host or of the controller are read, and what is sought in them.

    ``cluster``: whose backups in ``path`` are read. ``data``: the Db of each node. ``target``: the cluster that is
    restored, whose nodes' logs are cut only if it is ``cluster``. ``backup``: with ``until``, only this one is cut.
    ``until``: restore_until as typed; None for a whole backup. ``version``: of the nodes, for a log that names none.
    """

    cluster: str
    path: str = store.DIRECTORY
    data: t.Sequence[str] = ()
    target: str = ""
    backup: str = ""
    until: str | None = None
    version: str = ""

    @property
    def point(self) -> Point | None:
        """Raises ConfigError if ``until`` is invalid."""
        return None if self.until is None else parse_point(self.until, where="restore_until")

    def open_store(self, cluster: str = "") -> store.Store:
        return store.Store(os.path.expanduser(os.path.expandvars(self.path)), cluster or self.cluster)


@dataclass(frozen=True)
class Source:
    """A log in ``directory``. ``name``: of the backup, or that directory.

    ``copied_at``: when a backup was begun, in ticks; 0 for other logs, and if that date cannot be right.
    ``is_foreign``: it is a backup of another cluster, or was imported.
    """

    kind: str
    name: str
    directory: Path
    history: History
    copied_at: int = 0
    cache: Cache | None = field(default=None, compare=False)
    is_foreign: bool = False

    @functools.cached_property
    def log(self) -> Log:
        """The log, opened at first use. A corrupt one ends before its corruption."""
        return Log(self.directory, salvage=True, cache=self.cache)


def share_cache(sources: t.Iterable[Source]) -> list[Source]:
    """Return the sources so that a file which several of them link to is read once."""
    cache = Cache()
    return [replace(source, cache=cache) for source in sources]


def list_sources(backups: store.Store, data: t.Iterable[str], named: str = "") -> list[Source]:
    """List the copies of nodes in a store, and the current and set-aside logs in these data directories.

    A backup whose log has failed a check, or that is itself a cut, counts only if it is ``named``.
    """
    sources, latest_date = [], format_stamp(time.time() + _CLOCK_SKEW_S)
    for backup in backups.all():
        if backup.name == named or not (backup.cut_of or backups.has_failed_log(backup.name)):
            # A date in the future would claim that nothing has been written since the backup.
            copied_at = (read_time(backup.time) or 0) if backup.time <= latest_date else 0
            source = Source(BACKUP, backup.name, backup.path / DB, History.parse(backup.history), copied_at)
            is_imported = BackupName.parse(backup.cut_of or backup.name).is_imported
            sources.append(replace(source, is_foreign=is_imported or backup.cluster != backups.path.name))
    return [*sources, *list_node_sources(data)]


def list_node_sources(data: t.Iterable[str]) -> list[Source]:
    """List the set-aside and current logs in these data directories."""
    sources = []
    for db in map(Path, data):
        with_log = [aside for aside in list_asides(db) if (aside / data_files.WRITER).exists()]
        sources += [Source(ASIDE, str(aside), aside, _read_aside_history(db, aside)) for aside in with_log]
        if (db / data_files.WRITER).exists():
            sources.append(Source(NODE, str(db), db, _read_node_history(db)))
    return sources


def _read_node_history(db: Path) -> History:
    """Read the history of a node's log. A restore that was killed before it marked the data has it in its journal."""
    if mark := history_marker.read_mark(str(db)):
        return History.parse(mark.history)
    for found in exchange.find_all(locate_data_directories(str(db), INDEX)):
        if found.has_begun and found.journal.history:
            return History.parse(found.journal.history)
    return ORIGINAL_HISTORY


def _read_aside_history(db: Path, aside: Path) -> History:
    """Read the history of a set-aside log. A restore that was killed may have moved writer.chk, but not the marker."""
    staging = db / aside.name.replace(data_directory.ASIDE, data_directory.COPY)
    is_half_moved = os.path.isdir(staging) and not os.path.exists(db / data_files.WRITER)
    if_unmarked = history_marker.read_history(db, if_unmarked=ORIGINAL_HISTORY) if is_half_moved else ORIGINAL_HISTORY
    return history_marker.read_history(aside, if_unmarked=if_unmarked)


def can_start_with(version: str, data_version: str, source: str = "") -> bool:
    """Tell whether a server of one version may start with the data of another. True if either is unknown.

    ``source``: the name of the backup that has those data, if any.
    """
    try:
        if version and data_version:
            require_readable(Backup("", "", data_version, "", cut_of=source), version)
    except ServiceError:
        return False
    return True


def list_asides(db: Path) -> list[Path]:
    """List the directories before-restore-TIME of a node, the oldest first."""
    return data_directory.DataDirectory(db).list_set_aside()
