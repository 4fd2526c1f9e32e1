# SPDX-License-Identifier: GPL-3.0-or-later
"""What the playbooks read from the repository. Nothing here changes it."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import time
import typing as t
import zlib
from pathlib import Path

from ....common import data_files
from ....common.dry_runs import read_only
from ....common.errors import (
    Again,
    CorruptionError,
    EventStoreError,
    Playbook,
    Problem,
    ProblemFacts,
    Remedy,
    ServiceError,
    StorageError,
    read_problem,
)
from ....database import backup_manifest, checkpoints, disk, emptiness
from ....database.backup_manifest import BackupName
from ....database.file_key import FileKey
from ....database.identity import HEADER_BYTES
from ....database.log.points import SECOND, UNIX_EPOCH, Point, format_second, format_time, parse_point, read_time
from ....database.move_aside import DB, INDEX
from ...backup import download as local_download
from ...backup import lookup, mounts, node_copy, store
from ...repository import (
    competition,
    rclone,
    rclone_setup,
    segments,
    settings,
    shipper,
    standing,
    storage,
    verification,
)
from ...repository.log_name import LogName
from ...repository.segment_list import SegmentList
from ...repository.settings import STORAGE
from ...repository.standing import Defect, OwnLog
from ...repository.survey import Survey
from ..choice import candidates
from ..choice.source_choice import NOT_IN_LOG, pick_download
from ..choice.undo import build_restore
from . import stored_choice, stored_cut, stored_files, stored_logs, stored_spans
from .findings import Listing, Protection, StoredBackup
from .other_logs import Branches
from .stored_choice import View
from .stored_logs import StoredLog
from .stored_reader import Description, StoredReader

if t.TYPE_CHECKING:
    from ...repository.manifest import Manifest

CHECK_S = 30.0


class Access(t.NamedTuple):
    """How a host opens the repository of a ``cluster``. ``target``: the cluster that is restored, if it is another.

    ``location``: the one that the host's ``settings_file`` must name. ``as_of``: the time at which a versioned bucket
    is read. ``settings``: those of the inventory, with secrets, for a host that lacks the file.
    """

    cluster: str
    settings_file: str
    target: str = ""
    location: str = ""
    as_of: str = ""
    settings: str = ""


class FoundPoint(t.NamedTuple):
    """The name of the log that ends at the point (``exact``), or the ``problem``.

    ``backups``: the names of the backups to try, since a later one may have a point that no segment has.
    ``warnings``: lines for the preview. ``database``, ``time_before``, ``history_began``: of the last record before the
    point. ``epochs``: the positions of those that are known to lead to it, by ID. ``end``: of a named log, once cut.
    """

    exact: str = ""
    backups: t.Sequence[str] = ()
    problem: ProblemFacts | None = None
    warnings: t.Sequence[str] = ()
    database: str = ""
    time_before: int = 0
    history_began: int = 0
    epochs: t.Mapping[str, int] = {}
    end: int = 0

    def has_more_than(self, log: candidates.Candidate) -> bool:
        """Tell whether the repository has a later record before the point than a log of the same database."""
        return self.database == log.database and self.time_before > log.record_before.time

    def follows(self, log: candidates.Candidate) -> bool:
        """Tell whether these records continue a log or have replaced it, unlike an old site's after a promotion."""
        last, start = log.record_before, self.epochs.get(log.epoch_id)
        is_contained = start is not None and not any(start < each <= last.position for each in self.epochs.values())
        return is_contained or last.time < self.history_began <= self.time_before


class AroundPoint(t.NamedTuple):
    """What the repository has: the log ``at`` a point, logs that end ``earlier``, and all its ``backups``."""

    at: FoundPoint = FoundPoint()
    earlier: t.Sequence[FoundPoint] = ()
    backups: t.Sequence[StoredBackup] = ()


class Latest(t.NamedTuple):
    """The ``log`` that latest means, if any has events, and the ``doubt`` for which a restore would refuse it.

    ``doubt_until``: the time up to which the repository may have events, as it stands in the name of a backup.
    """

    log: StoredLog | None
    doubt: Problem | None
    doubt_until: str

    @property
    def name(self) -> str:
        """The value of backup_name for the log; empty if there is none."""
        return self.log.name if self.log else ""


class _NoOriginal(Exception):
    """The storage works, and has no repository of the original of a clone, which need not have one."""


def open_repository(access: Access, keep_alive: t.Callable[[], None] = lambda: None) -> storage.Repository:
    """Open the repository with this host's settings; raise StorageError if the inventory names another one.

    A host that has no settings uses those of the inventory, if the task has brought them.
    """
    if access.settings and not os.path.exists(access.settings_file):
        given = rclone_setup.adopt_login(settings.Settings.from_dict(json.loads(access.settings)))
        stored = dataclasses.replace(given, as_of=settings.read_as_of(access.as_of))
    else:
        stored = settings.load(access.settings_file, access.as_of)
    if access.location and access.location.rstrip("/") != stored.location.rstrip("/"):
        raise StorageError(
            f"this host is set up for {stored.location}, but {settings.LOCATION} names another location",
            where=access.settings_file,
            codes=[STORAGE],
            remedies=[Remedy("To store the new settings", Playbook("site"))],
        )
    try:
        return storage.open_repository(stored, access.cluster, keep_alive=keep_alive)
    except storage.NoRepository:
        if access.target in ("", access.cluster):
            raise
    storage.open_repository(stored, access.target)  # site has begun this one, so it is missing only in an outage
    raise _NoOriginal


def open_log(
    repository: storage.Repository, name: str, listed: SegmentList | None = None
) -> tuple[StoredReader, list[segments.Segment]]:
    """Return the reader of the backup or the log with this name, and the known segments of its database."""
    manifest = stored_files.require_manifest(repository, LogName.find_backup(name))
    backup, named = manifest.backup, LogName.parse(name)
    if not (backup.database or named):
        return StoredReader(repository, StoredLog(manifest)), []
    listed = listed or SegmentList(repository.rclone, backup.database)
    if named:
        listed.open_range(backup.database, backup.position, named.end)
    own = [each for each in listed.segments if each.database == backup.database]
    log = stored_logs.follow_name(named, manifest, own) if named else StoredLog(manifest)
    return StoredReader(repository, log, max((each.epoch_number for each in own), default=-1)), own


@read_only
def list_stored(access: Access) -> Listing:
    """List the backups in the repository, and name its latest log. A failure is returned: a host may have a backup."""
    return _list(access, checks_files=False)  # the restore checks the one log that it takes


@read_only
def check_stored(access: Access) -> Listing:
    """Do as ``list_stored``, but offer only what is stored intact, and add the times that can be restored."""
    return _list(access, checks_files=True)


def _list(access: Access, *, checks_files: bool) -> Listing:
    """Return the result of ``list_stored`` or ``check_stored``."""
    found = Listing(backups=[], latest="", until="", error=None, doubt=None)
    try:
        survey = Survey(open_repository(access), with_archived=not checks_files)
        found["backups"] = list(map(_describe_listed, survey.backups))
        found["location"] = survey.repository.rclone.location
        if not survey.names:  # the name of the cluster may be wrong
            with contextlib.suppress(StorageError):  # a key can be limited to one directory
                found["neighbours"] = sorted(
                    {it[:-1] for it in survey.repository.rclone.list_neighbours() if it.endswith("/")}
                    - {access.cluster}
                )
        if checks_files:
            found["lost"] = {name: len(keys) for name, keys in survey.list_lost_files(survey.names).items()}
            survey.left_out = set(found["lost"])
        latest = describe_latest(survey)
        found["latest"], found["until"] = latest.name, format_time(latest.log.last_ticks) if latest.log else ""
        found["doubt"], found["doubt_until"] = latest.doubt.facts() if latest.doubt else None, latest.doubt_until
        if (claim := survey.claims.newest).given_up:
            found["claimed"], found["given_up"] = claim.history, sorted(claim.given_up)
        if latest.log:
            branches = Branches(survey, latest.log)
            found["others"] = branches.list_others()
            found["last_event"] = branches.name_last_event() if checks_files else ""
        if checks_files:
            found["as_of"] = access.as_of
            if latest.doubt:
                found["doubt"] = _suggest_restores(latest.doubt, access.cluster, access.as_of).facts()
            found["spans"], found["unlisted_spans"] = stored_spans.find_spans(survey)
    except _NoOriginal:
        return found
    except EventStoreError as error:
        found["lacks_rclone"] = not rclone.find_program()
        return {**found, "latest": "", "error": error.as_problem(STORAGE).facts()}
    if unreadable := survey.unreadable:
        found["warnings"] = [f"Backup {it.name} of the repository cannot be restored: {it.reason}" for it in unreadable]
    return found


def _suggest_restores(problem: Problem, cluster: str, as_of: str = "") -> Problem:
    """Return a refusal of a restore as playbook backups shows it, where "the same command" would restore nothing."""
    remedies = []
    for remedy in problem.remedies:
        if isinstance(again := remedy.commands[0], Again):
            restore = build_restore(again.variables, "", as_of=as_of)  # the cluster may be running
            remedies.append(Remedy(remedy.purpose, restore, discards=remedy.discards))
    if problem.code == lookup.CONTESTED:
        remedies.append(standing.suggest_claim(cluster))
    return Problem(problem.code, problem.text, "", remedies=remedies)


def _advise_running_cluster(problem: Problem, cluster: str) -> Problem:
    """Return a refusal of a restore as playbook status shows it. The nodes still have what the repository lacks."""
    if problem.code == lookup.CONTESTED:
        return _suggest_restores(problem, cluster)
    hint = ""
    if problem.code == "backup-unknown":  # a new backup does not rule out that of an earlier database
        hint = (
            "If this error remains after a new backup, replace the unreadable file with an intact version. "
            "To give up that backup instead, delete it from the directory backups in the repository. It may hold the "
            "only copy of an earlier database"
        )
    return Problem(problem.code, problem.text, hint, remedies=[Remedy("To make a new backup", Playbook("backup"))])


def require_latest(repository: storage.Repository) -> str:
    """Return the name of the latest log, empty if there is none. Raise ServiceError if a restore would be refused."""
    latest = describe_latest(Survey(repository))
    if latest.doubt:
        raise ServiceError.of(latest.doubt)
    return latest.name


def describe_latest(survey: Survey) -> Latest:
    """Name the latest log, and say why it may not be what the operator means."""
    latest = View.of_repository(survey).find_latest()
    doubt = _report_unreadable(survey.unreadable, latest)
    times = [BackupName.parse(each.name).time for each in survey.unreadable]
    if latest:
        times.append(format_second(latest.last_upload_ticks).replace("-", "").replace(":", ""))
        doubt = stored_logs.report_gap(latest) or doubt
        if competitors := stored_choice.list_competitors(survey, latest.stretch, survey.list_rivals(latest.stretch)):
            doubt = stored_choice.report_competition([(it, Again({"backup_name": it.log.name})) for it in competitors])
    return Latest(latest, doubt, max(times, default=""))


@read_only
def check_protection(access: Access, data: str) -> Protection:
    """Compare the repository with the log of a node, for playbook status. A failure is returned."""
    db, deadline = Path(data), time.monotonic() + CHECK_S
    found = Protection(is_empty=emptiness.is_empty(db), lacks_log=not (db / data_files.WRITER).exists())

    def give_up_when_late() -> None:
        """Keep storage that hangs from holding up the report on the cluster."""
        if time.monotonic() > deadline:
            raise StorageError(f"the repository could not be listed within {CHECK_S:g} s", codes=[STORAGE])

    try:
        own = None if found.lacks_log else OwnLog.read(db)
        survey = Survey(open_repository(access, give_up_when_late), with_archived=False)
        found = found._replace(is_on_host=_is_on_host(survey.repository.rclone.settings, db))
        if own is None:
            return _describe_without_log(survey, found)
        holdings = shipper.list_holdings(survey.repository, own, survey=survey)
        base = own.find_base(holdings.backups)
        defect = holdings.defect or (None if base else Defect.NO_BACKUP)
        if own.branch:
            uploads = shipper.Shipper(db, holdings)
            defect, oldest = uploads.defect, uploads.find_oldest_at_risk()
            if uploads.is_restorable:
                found = found._replace(at_risk_s=time.time() - oldest if oldest else 0.0)
        if not (defect or found.is_empty) and (doubt := describe_latest(survey).doubt):
            found = found._replace(problem=_advise_running_cluster(doubt, access.cluster))
    except EventStoreError as error:
        return found._replace(problem=error.as_problem(STORAGE))
    if base and defect is not Defect.LOST_FILES:
        found = found._replace(backup_age_s=_measure_age(base))
    if defect and not (found.is_empty and defect.needs_backup):
        problem = defect.report(access.cluster, is_empty=found.is_empty, is_unmanaged=own.is_unmanaged)
        found = found._replace(problem=problem)
    return found


def _is_on_host(place: settings.Settings, db: Path) -> bool:
    """Tell whether a repository is a directory on a disk of this host."""
    path = place.location.partition(":")[2] if place.remote_type == "local" else place.location
    return path.startswith("/") and mounts.is_on_host(path, str(db))


def _describe_without_log(survey: Survey, found: Protection) -> Protection:
    """Add the age of the backup that a restore of the latest log would take, and why it would be refused."""
    latest = describe_latest(survey)
    if doubt := latest.doubt:
        found = found._replace(problem=Problem(doubt.code, doubt.text, "", remedies=[stored_logs.LIST_BACKUPS]))
    return found._replace(backup_age_s=_measure_age(latest.log.manifest)) if latest.log else found


def _measure_age(manifest: Manifest) -> float:
    """Return the seconds since a backup was made."""
    return time.time() - ((read_time(manifest.backup.time) or 0) - UNIX_EPOCH) / SECOND


def _describe_listed(manifest: Manifest) -> StoredBackup:
    backup = manifest.backup
    return StoredBackup(
        name=backup.name,
        database=backup.database,
        position=backup.position,
        size=manifest.size,
        version=backup.version,
        history=backup.history,
        is_empty=backup.is_empty,
        epoch_id=manifest.epoch_id,
    )


def _report_unreadable(unreadable: t.Iterable[storage.Unreadable], latest: StoredLog | None) -> Problem | None:
    """Return a problem if a backup whose manifest cannot be read may have later events than the latest log."""
    for each in unreadable:
        name, created = BackupName.parse(each.name), latest.manifest.times.created if latest else 0
        is_foreign = (name.ticks or created) + SECOND < created  # it is older than the latest log's database
        if latest is None or is_foreign or name.time > BackupName.parse(latest.name).time:
            kind = "right" if is_foreign else "newest"
            text = f"the {kind} backup in the repository may be {each.name}, but {each.reason}"
            remedy = stored_logs.suggest_log(latest) if latest else stored_logs.LIST_BACKUPS
            return Problem("backup-unknown", text, stored_logs.UNCHANGED, remedies=[remedy])
    return None


@read_only
def describe_stored(access: Access, name: str) -> Description:
    """Return the blueprint and the preview of a backup or a log of the repository."""
    _reader, description = describe_log(open_repository(access), name, access.target)
    return description


def describe_log(repository: storage.Repository, name: str, target: str) -> tuple[StoredReader, Description]:
    """Open a backup or a log, and describe it. ``target``: what the preview says gets it, such as a cluster."""
    survey = Survey(repository)
    try:
        reader, _listed = open_log(repository, name, survey.segment_list)
        description = reader.describe(name, target)
    except CorruptionError as error:
        remedy = stored_files.suggest_same_log(repository, name)
        if remedy is None:
            raise
        raise CorruptionError(
            error.problem, where=error.where, hint=stored_logs.UNCHANGED, codes=error.codes, remedies=[remedy]
        ) from None
    event = description["kept"]["last_of_clients"]
    written = read_time(event["time"]) if event else None
    return reader, {**description, "later": Branches(survey, reader.log).list_others(written or 0)}


@read_only
def find_stored_point(access: Access, until: str, backup: str = "") -> AroundPoint:
    """Look for restore_until in the segments of the repository, or only in the log that ``backup`` names."""
    point = parse_point(until, where="restore_until")
    try:
        repository = open_repository(access)
    except _NoOriginal:
        return AroundPoint()
    return AroundPoint(_find_in_named_log(repository, backup, point)) if backup else look_around(repository, point)


def _find_in_named_log(repository: storage.Repository, name: str, point: Point) -> FoundPoint:
    """Name the beginning of a log up to a point. The result is empty if the point may be inside the log's backup."""
    survey = Survey(repository)
    log = open_log(repository, name, survey.segment_list)[0].log
    made = BackupName.parse(log.name).ticks or 0  # a log is also known to be complete up to the date of its backup
    if point.value > (max(log.last_ticks + 1, made) if point.is_time else log.end):
        text = f"log {name} ends before {point}"
        problem = Problem(NOT_IN_LOG, text, stored_logs.UNCHANGED, remedies=[stored_logs.suggest_log(log)])
        return FoundPoint(problem=problem.facts())
    found = stored_cut.cut_named_log(survey, log, point)
    if found is None:
        return FoundPoint()
    beginning, cut = found
    return FoundPoint(beginning.name, warnings=cut.warnings, end=beginning.end)


def look_around(repository: storage.Repository, point: Point) -> AroundPoint:
    """Find what the repository has at and before a point. Raise ServiceError if two logs compete for it."""
    survey = Survey(repository)
    if point.is_time:
        survey.segment_list.open_time(point.value)
    view = View.of_repository(survey, point)
    commands = [(each, _name_point(each, point)) for each in stored_choice.list_competitors_at(view, point)]
    if len({str(again) for _competitor, again in commands}) > 1:  # else the point is before they diverge
        raise ServiceError.of(stored_choice.report_competition(commands, point))
    backups = [_describe_listed(each) for each in view.backups if not competition.is_given_up(each)]
    earlier = _list_earlier(view, point) if point.is_time else []
    return AroundPoint(_find_time(view, point, earlier[0]) if earlier else _find_point(view, point), earlier, backups)


def _find_time(view: View, point: Point, log: FoundPoint) -> FoundPoint:
    """Do ``_find_point``. Its refusal offers the ``log`` that the repository had then, whatever restore followed."""
    # At the end of a span, no record can be missing. So the next segment may be lost, archived or corrupt.
    is_at_end = bool(LogName.parse(log.exact)) and log.time_before + 1 == point.value
    try:
        found = _find_point(view, point)
    except EventStoreError as error:
        if is_at_end and {STORAGE, stored_files.CORRUPT}.intersection(error.codes):
            return log
        raise
    if not found.problem:
        return found
    if is_at_end:
        return log._replace(backups=found.backups)
    problem = read_problem(found.problem)
    remedy = stored_logs.suggest_name(log.exact, log.time_before)
    return found._replace(problem=dataclasses.replace(problem, remedies=[*problem.remedies, remedy]).facts())


def _list_earlier(view: View, point: Point) -> list[FoundPoint]:
    """Describe the newest log that each database had in the repository at a time."""
    begun = [it for it in view.backups if max(read_time(it.backup.time) or 0, it.times.ended) < point.value]

    def list_written() -> list[segments.Segment]:
        """List the segments from before the time, as far as they are known by now."""
        return [each for each in view.segments if max(each.ticks, each.history_began) < point.value]

    logs = []
    for log in view.open_logs(lambda: stored_logs.list_newest_logs(begun, list_written())):
        database, written = log.manifest.backup.database, list_written()
        began = max([log.manifest.history_began, *(each.history_began for each in log.segments)])
        epochs = {
            it.epoch_id: it.epoch_position for it in written if competition.identify_history(it) == (database, began)
        }
        found = FoundPoint(log.name, database=database, time_before=log.last_ticks, history_began=began)
        logs.append(found._replace(epochs=epochs | log.list_epochs()))
    return logs


def _name_point(competitor: stored_choice.Competitor, point: Point) -> Again:
    """Return the command that restores one of several competing logs up to a point, or as far as it goes."""
    log = competitor.log
    if exact := _find_point(competitor.view, point).exact:
        return Again({"backup_name": exact}, without="restore_until")
    is_within = point.value <= (log.last_ticks if point.is_time else log.end)
    return Again({"backup_name": log.name}) if is_within else stored_logs.repeat_with(log)


def _find_point(view: View, point: Point) -> FoundPoint:
    """Look for a point in the current log of a view."""
    backups = view.backups
    found = FoundPoint(backups=stored_logs.list_witnesses([it for it in backups if not competition.is_given_up(it)]))

    def list_logs() -> list[StoredLog]:
        """List the logs that pass the point after the end of their backup, the one with the newest backup first."""
        logs = stored_logs.list_logs_through(point, backups, view.segments)
        return [log for log in logs if not (point.is_time and point.value <= log.manifest.times.ended)]

    for log in view.open_logs(list_logs):
        backup, oldest = log.manifest.backup, list_logs()[-1]
        if _is_replaced(view, log, pick_download([NOT_IN_LOG], point, found.backups, ())):
            continue
        try:
            reader = StoredReader(view.survey.repository, log)
            if lost := reader.list_lost_chunks():
                raise reader.report_lost(lost)
        except (CorruptionError, StorageError):
            if log.manifest is oldest.manifest:
                raise
            continue  # an earlier backup leads to the same point
        cut = _find_cut(view, reader, point)
        if cut and cut.position >= backup.position:  # else the backup has later events
            found = found._replace(exact=log.cut(cut.position).name, warnings=cut.warnings)
            found = found._replace(database=backup.database, time_before=cut.time_before)
            return found._replace(history_began=log.segments[-1].history_began, epochs=oldest.list_epochs())
    return found._replace(problem=stored_logs.report_missing_point(point, view.find_latest()).facts())


def _is_replaced(view: View, log: StoredLog, next_backup: str) -> bool:
    """Tell whether a log has a segment that is still corrupt, and whose events the backup of this name has."""
    histories = [competition.describe_backup(each).history for each in view.backups if each.backup.name == next_backup]
    marked = [each for each in log.segments if each.is_damaged]
    return log.stretch.history in histories and bool(verification.read_back(view.survey.repository, marked))


def _find_cut(view: View, reader: StoredReader, point: Point) -> stored_cut.Cut | None:
    """Return where a log ends at a point; None if that is unknown, or if the database had another log then."""
    cut, listed = stored_cut.find_cut(reader, point), view.segments
    if cut and cut.is_passed and point.is_time:
        following = stored_logs.list_following(reader.log, listed)
        stored_cut.require_unique_time(view.survey.repository, point, reader.log.end, following)
    if cut and stored_logs.has_other_events_before(point, reader.log, cut.crossing, listed):
        return None
    return cut


def receive(backups: store.Store, name: str, settings_path: str, as_of: str) -> None:
    """Add a backup or a log of the repository to the backups of this host, as an ordinary backup of that name."""
    receive_from(stored_files.open_repository(settings_path, backups.path.name, as_of), backups, name)


def receive_from(repository: storage.Repository, backups: store.Store, name: str) -> None:
    """Do ``receive`` with a repository that is open."""
    reader, _listed = open_log(repository, name)
    local_download.receive_with(
        backups, name, lambda path: _write_backup(reader, name, path), repository.rclone.location
    )


def _write_backup(reader: StoredReader, name: str, directory: Path) -> None:
    """Download a log into an empty directory, and write the backup.json that lists its files."""
    original, pieces = reader.log.manifest.backup, reader.list_pieces()
    parts = {DB: directory / DB, INDEX: directory / INDEX}
    disk.LOCAL.make_directories(*parts.values())
    note = "A restore downloads to another disk if you set eventstore_backup_dir for that run. "
    node_copy.require_space(directory, sum(piece.used for piece in pieces.values()), note=note)
    positions = reader.read_checkpoints(parts[DB])
    if lost := [key for key in reader.files.fetch(pieces, parts) if FileKey.parse(key).is_log]:
        raise reader.report_lost(lost)
    files = dict(original.files)
    for key in (*reader.files.rebuilt, *(str(FileKey(DB, checkpoint)) for checkpoint in positions)):
        size = (directory / key).stat().st_size
        is_active = key in pieces and pieces[key].used < pieces[key].size
        used = HEADER_BYTES + reader.log.end % reader.chunk_size if is_active else size
        with open(directory / key, "rb") as stream:
            files[key] = disk.File(size, used, zlib.crc32(stream.read(used)))
    backup = dataclasses.replace(original, files=files, sequence=0, version=reader.files.version)
    if reader.log.segments:
        named = BackupName.parse(name)
        backup = dataclasses.replace(backup, time=named.time, node=named.node, position=reader.log.end, event="")
        backup.epoch, backup.is_empty = positions[checkpoints.EPOCH], emptiness.is_empty(parts[DB])
        # It may be a competing log, and has the history of its backup. So it must not pass for the copy of a node.
        backup.cut_of = original.name
    (directory / backup_manifest.MANIFEST).write_text(backup.to_text(), "utf-8")
