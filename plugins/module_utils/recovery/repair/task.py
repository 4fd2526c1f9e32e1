# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of a repair that run on a host. ``run.py`` calls them."""

from __future__ import annotations

import contextlib
import errno
import typing as t
from dataclasses import dataclass
from pathlib import Path

from ...common.dry_runs import read_only
from ...common.errors import SEE_STATUS, EventStoreError, ServiceError, is_damage
from ...config import document
from ...database import data_directory, exchange
from ...database.disk import LOCAL
from ...database.move_aside import DB, DataDirectories, locate_data_directories
from ...service.running import diagnosis
from ...service.starting import holds
from ...service.units import planned
from .. import overtaking
from ..backup import store
from ..repository import settings, storage
from . import examination, executor, stored_chunks
from .types import Copy, Plan

BUSY = "a restore or another repair of this node is in progress"


class Examined(t.NamedTuple):
    """``own``: None in a dry run that finds an interrupted repair. ``is_whole``: all of its files were read.

    ``is_held``: an interrupted run has left the node stopped. ``set_aside``: the names of its before-restore-TIME.
    """

    was_interrupted: bool
    own: Copy | None
    is_whole: bool = False
    is_held: bool = False
    set_aside: t.Sequence[str] = ()


@dataclass(frozen=True)
class CorruptNode:
    """The node under repair. Its methods run on its host. With ``check``, they change nothing."""

    host: str
    name: str
    config: str
    log: str
    db: str
    index: str
    has_archive: bool

    @property
    def _data(self) -> DataDirectories:
        return locate_data_directories(self.db, self.index)

    @contextlib.contextmanager
    def _blame_disk(self) -> t.Iterator[None]:
        """Turn the errors of a full or failing disk into ServiceError."""
        try:
            yield
        except OSError as error:
            if not is_damage(error) and error.errno not in (errno.ENOSPC, errno.EDQUOT, errno.EROFS):
                raise
            # The error of an open file has no name, and a staging directory is opened through /proc.
            db, index = self._data.values()
            where = db if db in index.parents else f"{db} or {index}"
            raise executor.report_disk_error(where, f"the repair has failed on this disk: {error.strerror}") from None

    def examine(self, *, is_urgent: bool, check: bool) -> Examined:
        """Finish an interrupted repair, verify the node's files, and store what was found."""
        document.require_yaml()
        db = self._data[DB]
        with self._blame_disk():
            if db.is_dir():
                with LOCAL.lock(db, BUSY):
                    was_interrupted = executor.resume(self._data, check=check)
                if was_interrupted and check:
                    return Examined(was_interrupted=True, own=None)
            if not db.is_dir() or not data_directory.is_database(path.name for path in db.iterdir()):
                raise ServiceError("there is no database to repair", where=str(db), remedies=[SEE_STATUS])
            set_aside = self._list_set_aside()
            own = examination.describe(self.host, self.name, self._data, has_archive=self.has_archive)
            is_held, reread = holds.read_hold(self.config) is not None, set(own.reported)
            suspects = diagnosis.list_suspects(str(db), self.log)
            is_whole = examination.examine(own, suspects, is_urgent=is_held or is_urgent)
            if not check:
                examination.store_findings(own, reread)
            return Examined(was_interrupted, own, is_whole, is_held, set_aside)

    def _list_set_aside(self) -> list[str]:
        return [path.name for path in data_directory.DataDirectory(self._data[DB]).list_set_aside()]

    @read_only
    def require_as_examined(self, set_aside: t.Sequence[str], tag: str) -> None:
        """Raise ServiceError if another run has exchanged files of the node, or has dropped those staged as ``tag``."""
        where = f"{self.host}/{self.name}"
        for name in sorted({*self._list_set_aside()} - {*set_aside}):
            overtaking.refuse(f"has replaced files of this node, and kept the old ones in {name}", where)
        if tag and exchange.Exchange(self._data, tag).journal.purpose != executor.PURPOSE:
            overtaking.refuse("has deleted the files that this run had staged", where)

    def begin(self, plan: Plan, *, check: bool) -> tuple[str, dict[str, Path]]:
        """Check the space, and create the staging directories. Return their name and their paths."""
        with self._blame_disk():
            executor.require_space(self._data, plan)
            if check:
                return "", {}
            with LOCAL.lock(self._data[DB], BUSY):
                staged = exchange.begin(self._data, executor.PURPOSE)
                return staged.tag, dict(staged.staging)

    @contextlib.contextmanager
    def _open_exchange(self, tag: str) -> t.Iterator[exchange.Exchange]:
        with self._blame_disk(), LOCAL.lock(self._data[DB], BUSY):
            staged = exchange.Exchange(self._data, tag)
            if staged.journal.purpose != executor.PURPOSE:
                raise ServiceError(BUSY, where=str(self._data[DB]), hint="No file was replaced")
            yield staged

    def verify_staged(self, plan: Plan, tag: str, *, check: bool) -> None:
        """Verify the files that have arrived in the staging directories."""
        if not check:
            with self._open_exchange(tag) as staged:
                executor.check_staged(staged, plan, self.host)

    def apply(self, plan: Plan, *, tag: str, hold_owner: str, check: bool) -> list[str]:
        """Exchange the staged files for those of the stopped node. Return the directories that have the originals."""
        if check:
            return []
        with self._open_exchange(tag) as staged:
            holds.require_own(self.config, hold_owner)
            executor.apply(staged, plan, has_archive=self.has_archive)
            originals = [str(path) for path in staged.aside.values() if path.is_dir() and any(path.iterdir())]
            return originals or [str(staged.aside[DB])]


@read_only
def offer_copies(
    own: Copy, host: str, nodes: t.Sequence[t.Any], backups: str, cluster: str, *, compares: bool
) -> tuple[list[Copy], list[str]]:
    """Verify the files with which this host's nodes and backups could repair a node. Also list the failures."""
    copies, unread = [], []
    for node in nodes:
        place = planned.locate_data(node)
        try:
            peer = examination.describe(host, node["name"], locate_data_directories(place.db, place.index))
            copies.append(examination.offer_node(peer, own, compares=compares))
        except (OSError, EventStoreError) as error:
            unread.append(f"{host}/{node['name']} cannot be read: {error}")
    try:
        copies += examination.offer_backups(host, store.Store(backups, cluster), own)
    except (OSError, EventStoreError) as error:
        unread.append(f"the backups on {host} cannot be read: {error}")
    return copies, unread


def offer_stored(own: Copy, settings_file: str, backups: str, cluster: str, *, check: bool) -> list[Copy]:
    """Download and verify the repository's copies of the node's corrupt chunks."""
    repository = storage.open_repository(settings.load(settings_file), cluster)
    with stored_chunks.open_directory(store.Store(backups, cluster), own.name, check=check) as directory:
        return stored_chunks.offer(repository, own, directory)


def remove_stored(name: str, backups: str, cluster: str) -> None:
    """Delete what ``offer_stored`` has downloaded for the node of this name."""
    stored_chunks.remove_directory(store.Store(backups, cluster), name)
