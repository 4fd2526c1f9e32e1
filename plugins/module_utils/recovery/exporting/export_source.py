# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses what an export copies: a log of the repository, or a backup or a log of this host."""

from __future__ import annotations

import contextlib
import functools
import typing as t
from pathlib import Path

from ...common.errors import Again, CorruptionError, FormatError, Remedy, ServiceError
from ...database import gate, move_aside
from ...database.log.points import Point
from ...database.log.reader import Log
from ..backup import catalog, download, lookup, store
from ..repository.log_name import LogName
from ..repository.storage import Repository
from ..restore.choice import losses, target_choice
from ..restore.choice.candidates import OfferSurvey, find_last_client_event
from ..restore.choice.sources import LogQuery
from ..restore.staging import blueprint
from ..restore.staging.blueprint import Blueprint
from ..restore.steps import cut_task
from ..restore.stored import other_logs, stored_files, stored_task
from ..restore.stored.point_search import Action, Decision, PointSearch, Situation, has_intact_copy, refuse_early_end
from ..restore.stored.preferences import Rule, pick_latest
from ..restore.stored.stored_logs import LIST_BACKUPS, UNCHANGED
from ..restore.stored.stored_reader import Description, StoredReader
from ..restore.stored.stored_task import Access, AroundPoint
from .destination import Destination

_THIS_HOST, _DOWNLOADS = "this host", "the repository"
_RECEIVER = "The export"


class Source(t.NamedTuple):
    """The ``files`` to export, the ``lines`` of the preview, and the ``reader`` of a log in the repository."""

    files: Blueprint
    lines: list[str]
    reader: StoredReader | None = None


class NeedsBackup(ServiceError):
    """A dry run ends here: a backup of the repository has to be downloaded to be cut. ``where``: its name."""


class Chooser:
    """Finds the source of one export. Backups that have to be cut are downloaded into its destination."""

    def __init__(self, query: LogQuery, access: Access | None, destination: Destination, *, is_dry_run: bool) -> None:
        """Read nothing yet. ``query``: its backup can be latest. ``access``: None without a repository."""
        self._query, self._access, self._destination, self._is_dry_run = query, access, destination, is_dry_run
        self._has_repository, self._point = access is not None, query.point
        self._name = "" if query.backup == lookup.LATEST else query.backup
        own = query if self._point else query._replace(data=())
        self._places = {_THIS_HOST: own, _DOWNLOADS: query._replace(path=str(destination.work), data=())}
        self.downloaded: list[str] = []
        self._warnings: list[str] = []

    def find_source(self) -> Source:
        """Describe what backup_name and restore_until mean. Raise NeedsBackup if a dry run cannot tell."""
        if self._point is None:
            self._name = self._resolve_name()
        decision = self._decide() if self._has_repository else Decision(Action.USE_HOSTS)
        source = self._describe_stored(decision) if decision.action is Action.USE_REPOSITORY else self._describe_local()
        for db in () if self._point else self._query.data:
            with contextlib.suppress(FormatError, OSError):  # an export is often made because that disk has failed
                self._warn_of_longer_log(Log(Path(db), salvage=True), source.files)
        return source._replace(lines=[*source.lines, *self._warnings])

    def _decide(self) -> Decision:
        """Download backups until the source is decided."""
        search = PointSearch(self, Situation(UNCHANGED, has_repository=True, sees_all_hosts=False), self._warn)
        while (decision := search.decide(self._name, self._point)).action is Action.DOWNLOAD:
            with refuse_early_end(decision.shorter):
                self._download(decision.name, decision.reason)
        return decision

    def _resolve_name(self) -> str:
        """Return the name that backup_name stands for. The playbook has ruled out a newer backup elsewhere."""
        if self._name:
            return self._name
        places = lookup.Places({_THIS_HOST: catalog.describe(self._open_store(_THIS_HOST))})
        local = lookup.find_latest(places, move_aside.now())
        stored = stored_task.require_latest(self._repository) if self._has_repository else ""
        name = pick_latest({Rule.CURRENT_LOG: stored, Rule.LOCAL_BACKUP: local}, sees_all_hosts=False)
        if not name:
            where = " and ".join(filter(None, (self._query.path, self._access.location if self._access else "")))
            text = f"there is no backup of {self._query.cluster} with events in {where}"
            raise ServiceError(text, codes=["backup-missing"], remedies=[LIST_BACKUPS])
        for text in lookup.warn_of_failed(name, LogName.find_backup(name), places):
            self._warn(text)
        return name

    def needs_stored_copy(self, name: str) -> bool:
        """Tell whether the named backup still has to come from the repository."""
        if name in self.downloaded:
            return False
        own = self._find_own(name)
        if own is None:
            return True
        return bool(own.status.failed or not has_intact_copy(self.surveys)) and self._has_stored_copy(own)

    def _find_own(self, name: str) -> store.ListedBackup | None:
        """Return the backup of this host that has a name, if any."""
        return next((each for each in self._open_store(_THIS_HOST).all() if each.name == name), None)

    def _has_stored_copy(self, own: store.ListedBackup) -> bool:
        """Tell whether the repository has the same backup."""
        if LogName.parse(own.name):  # which says where and in which epoch the log ends
            return True
        stored = self._repository.load_manifest(own.name)
        return stored is not None and own.is_copy_of(stored.backup.database, stored.backup.position)

    # The logs of this host

    def _warn_of_longer_log(self, log: Log, files: Blueprint) -> None:
        """Warn if a node of this host has events after the end of the export, as when it stopped before an upload."""
        if not log.epochs or log.epochs[0].id != files.database or log.end <= files.position:
            return
        event = find_last_client_event(log, log.end)
        if event is None or event.position >= files.position:
            remedy = Remedy("To export that log", self._build_command({"restore_until": str(log.end)}))
            self._warn(
                f"{log.directory} has a longer log of this database, whose last events the export lacks. {remedy}"
            )

    def _open_store(self, place: str) -> store.Store:
        """Return the backups of this host, or the downloaded ones."""
        return self._places[place].open_store()

    def _survey(self, place: str) -> OfferSurvey:
        """Find the point, or the end of the backup, in the logs of this host or in the downloaded ones."""
        return cut_task.survey(self._places[place]._replace(backup=self._name))["survey"]

    @functools.cached_property
    def surveys(self) -> dict[str, OfferSurvey]:
        """The surveys by place. This host is read only if needed, because its data disk may have failed."""
        return {_THIS_HOST: self._survey(_THIS_HOST)}

    @property
    def home(self) -> str:
        """The place in which two backups would be combined: after one download, the other has to follow it."""
        return _DOWNLOADS if self.downloaded else _THIS_HOST

    def choose_local(self) -> target_choice.TargetChoice:
        """Choose among the surveyed logs."""
        return target_choice.choose_log(self.surveys, self._point, _RECEIVER, self._name)

    def _describe_local(self) -> Source:
        """Describe a backup of this host, or the cut of one of the surveyed logs."""
        target = self.choose_local()
        target_choice.require_no_longer_backup(self.surveys, self._point, target)
        offer = target.source if self._point else None
        place = self._places[offer["machine"] if offer else _THIS_HOST]
        found = blueprint.describe(place._replace(backup=self._name), [offer] if offer else [])
        if not found.blueprint:
            raise ServiceError(found.errors[0])
        files = Blueprint.unpack(found.blueprint)
        if files.suspects:
            raise CorruptionError(
                f"{gate.list_names(files.suspects)} was corrupt when it was backed up",
                where=files.name,
                hint=f"{UNCHANGED}. Use another backup",
            )
        revival = [losses.format_revival(offer["base"])] if offer and offer["may_revive"] else []
        return Source(files, [*target.lines, *revival])

    # The repository

    @functools.cached_property
    def _repository(self) -> Repository:
        """The repository. It is opened at its first use, so a backup of this host can be exported during an outage."""
        return stored_task.open_repository(t.cast("Access", self._access))

    def look_around(self, point: Point) -> AroundPoint:
        """Find what the repository has at and before a point."""
        return stored_task.look_around(self._repository, point)

    def describe(self, name: str) -> Description:
        """List the files of a backup or a log of the repository, and read its last event."""
        return stored_task.describe_log(self._repository, name, _RECEIVER)[1]

    def _describe_stored(self, decision: Decision) -> Source:
        """Describe the chosen backup or log of the repository."""
        reader, found = stored_task.describe_log(self._repository, decision.name, _RECEIVER)
        later = [other_logs.format_line(other, self._build_command) for other in found["later"]]
        lines = [*found["lines"], *later, *decision.warnings]
        return Source(Blueprint.unpack(found["blueprint"]), lines, reader)

    def _download(self, name: str, reason: str) -> None:
        """Download a backup, unless an interrupted export has done so, and survey it."""
        if (own := self._find_own(name)) and not self._has_stored_copy(own):
            raise download.report_namesake(name)
        downloads = self._open_store(_DOWNLOADS)
        is_missing = downloads.has_failed_log(name) or not downloads.find(name)
        if is_missing:
            size = stored_files.require_manifest(self._repository, LogName.find_backup(name)).size
            self._destination.require_room(2 * size, size, self._query.data)  # the download, and its cut copy
        if self._is_dry_run:
            raise NeedsBackup(f"it would be downloaded and cut, which needs twice its size. {reason}", where=name)
        with self._destination.open():
            if is_missing:
                stored_task.receive_from(self._repository, downloads, name)
        self.downloaded.append(name)
        others = {} if self._name else self.surveys  # this host's copy of a named backup is unusable
        self.surveys = {**others, _DOWNLOADS: self._survey(_DOWNLOADS)}

    def _build_command(self, source: dict[str, str]) -> Again:
        """Return the command that exports another source. This export fills its directory, so that needs another."""
        path = {} if self._is_dry_run else {"export_path": f"{self._destination.path}-2"}
        replaced = "restore_until" if "backup_name" in source else "backup_name"
        is_given = self._point if "backup_name" in source else self._query.backup
        return Again({**source, **path}, without=replaced if is_given else "")

    def _warn(self, text: str) -> None:
        """Add a warning to the preview."""
        self._warnings.append(f"Warning: {text}")
