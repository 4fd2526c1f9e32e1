# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The steps of es_cut and es_backup_receive that read the repository. None of them changes it."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t
import zlib
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    EventStoreError,
    FormatError,
    Playbook,
    Problem,
    ProblemFacts,
    Remedy,
    ServiceError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    backup_manifest,
    checkpoints,
    chunk_files,
    data_directory,
    disk,
    emptiness,
    gate,
    index_rewind,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.file_key import FileKey
from ansible_collections.eventstore.cluster.plugins.module_utils.database.identity import HEADER_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import EpochStart, Lineage
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import search
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import (
    Point,
    format_second,
    format_time,
    parse_point,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.summary import describe_event
from ansible_collections.eventstore.cluster.plugins.module_utils.database.move_aside import DB, INDEX
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import download as local_download
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    download,
    segments,
    settings,
    storage,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.log_name import LogName
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import STORAGE
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import (
    candidates,
    losses,
    stored_files,
    stored_logs,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.blueprint import (
    Blueprint,
    StoredParts,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.pieces import Piece
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.source_choice import NOT_IN_LOG
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored_files import StoredFiles
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored_logs import StoredLog

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest

Params = t.Mapping[str, t.Any]
Result = dict[str, t.Any]
_INDEX_MAP = str(FileKey(INDEX, data_directory.INDEX_MAP))
_PREVIEWED_CHUNKS = 2  # the last one can be empty


class Description(t.TypedDict):
    """A log of the repository: its packed ``blueprint``, the ``lines`` of the preview, and what is ``kept``."""

    blueprint: str
    lines: list[str]
    kept: candidates.CutFacts


class FoundPoint(t.NamedTuple):
    """The names of the logs that end at the point (``exact``) and just after it (``covering``), or the ``problem``.

    ``backups``: the names of the backups to try, since a later one may have a point that no segment has.
    ``warnings``: lines for the preview. ``database``, ``time_before``, ``history_began``: of the last record before the
    point. ``epochs``: the positions of those that are known to lead to it, by ID.
    """

    exact: str = ""
    covering: str = ""
    backups: t.Sequence[str] = ()
    problem: ProblemFacts | None = None
    warnings: t.Sequence[str] = ()
    database: str = ""
    time_before: int = 0
    history_began: int = 0
    epochs: t.Mapping[str, int] = {}

    def has_more_than(self, log: candidates.Candidate) -> bool:
        """Tell whether the repository has a later record before the point than a log of the same database."""
        return self.database == log.database and self.time_before > log.record_before.time

    def follows(self, log: candidates.Candidate) -> bool:
        """Tell whether these records continue a log or have replaced it, unlike an old site's after a promotion."""
        last, start = log.record_before, self.epochs.get(log.epoch_id)
        is_contained = start is not None and not any(start < each <= last.position for each in self.epochs.values())
        return is_contained or last.time < self.history_began <= self.time_before


class _Cut(t.NamedTuple):
    """The ``position`` at which a restored log ends, and the ``warnings`` about the events before it."""

    position: int
    warnings: list[str]
    time_before: int


class _Reader:
    """Reads one log of the repository, from its ``files``, up to the ``checkpoints`` that a restored node gets."""

    def __init__(self, repository: storage.Repository, log: StoredLog, highest_epoch: int = -1) -> None:
        """``highest_epoch``: the highest number in any branch, which the restored nodes must not use again."""
        if not log.manifest.backup.files:  # a listing leaves them out
            log = log._replace(manifest=stored_files.require_manifest(repository, log.manifest.backup.name))
        self.log, self._repository, self._highest_epoch = log, repository, highest_epoch
        self._backup = log.manifest.backup
        self._last_chunk = self._read_last_header() if log.segments else None
        self.chunk_size = self._last_chunk.chunk_size if self._last_chunk else 0
        self.files = StoredFiles(repository, log, self.chunk_size)

    def _read_last_header(self) -> chunk_files.Chunk:
        """Read the size and the format of the chunks from the header of the backup's last one.

        Where the copies of that header differ, the checksum decides. Otherwise the download of the chunk verifies it.
        """
        key, rclone = stored_files.find_last_chunk(self.log.manifest), self._repository.rclone
        headers = {}
        for copy in download.Downloader(self._repository, self.log.manifest).list_copies(key):
            try:
                head = rclone.run("cat", f"--count={HEADER_BYTES}", rclone.remote(copy.path))
            except StorageError:
                if download.hash_stored(self._repository, copy):
                    raise
                continue  # it cannot be decrypted
            header = chunk_files.parse_header(head)
            if header.is_chunk and header.chunk_size > 0:
                headers[copy] = header
        for copy, header in headers.items():
            if len({*headers.values()}) == 1 or download.hash_stored(self._repository, copy) == copy.sha256:
                return chunk_files.Chunk(
                    key, header.first, header.last, None, header.chunk_size, version=header.version
                )
        raise self.report_lost([key])

    def report_lost(self, keys: t.Sequence[str]) -> CorruptionError:
        """Return the error for files of the backup that have no intact copy."""
        return CorruptionError(
            f"{gate.list_names(keys)} of backup {self._backup.name} is corrupt or missing",
            where=self._repository.rclone.location,
            hint=f"{stored_logs.UNCHANGED}. Use another backup",
            codes=[stored_files.CORRUPT],
            remedies=[stored_logs.LIST_BACKUPS],
        )

    def list_pieces(self) -> dict[str, Piece]:
        """Describe the chunks and the index files. ``middle`` is a fingerprint, and the ends are unknown."""
        pieces = {}
        for key, file in self._backup.files.items():
            if not _is_checkpoint(key, file):
                is_final = file.used == file.size and key not in (self.files.last_of_backup, _INDEX_MAP)
                mark = self.log.manifest.objects[key].fingerprint
                pieces[key] = Piece(key, file.size, file.used, "", mark, "", False, file.crc32, is_final)
        if self._last_chunk:
            pieces |= self._estimate_rebuilt(pieces[self.files.last_of_backup], self._last_chunk.active_bytes)
        return pieces

    def _estimate_rebuilt(self, beginning: Piece, active_bytes: int) -> dict[str, Piece]:
        """Describe the rebuilt chunks. Only the size of one that the node goes on writing to is exact."""
        used = {**dict.fromkeys(self.files.rebuilt, 0), beginning.path: beginning.used}
        for segment in self.log.segments:
            key = str(FileKey(DB, chunk_files.format_name(segment.start // self.chunk_size)))
            used[key if key in used else beginning.path] += segment.size
        sizes = {key: min(size, active_bytes - 1) for key, size in used.items()}
        pieces = {key: Piece(key, size, size, "", "", "", False) for key, size in sizes.items()}
        if self.log.end % self.chunk_size:
            last = self.files.rebuilt[-1]
            pieces[last] = pieces[last]._replace(size=active_bytes)
        return pieces

    def read_checkpoints(self, db: Path) -> dict[str, int]:
        """Return the checkpoints at the end of the log, and write them into an empty directory."""
        keys = [key for key, file in self._backup.files.items() if _is_checkpoint(key, file)]
        if lost := self.files.downloader.download(keys, db):
            raise self.report_lost(lost)
        names = [FileKey.parse(key).name for key in keys]
        found = {name: checkpoints.read_checkpoint(db, name) or 0 for name in names}
        if self.log.segments:
            found[data_directory.WRITER] = found[data_directory.CHASER] = self.log.end
            found[data_directory.TRUNCATE] = -1
            # The first segment of an epoch may only complete the chunk into which its record did not fit.
            begun = [each.epoch_position for each in self.log.segments if each.epoch_position < self.log.end]
            found[data_directory.EPOCH] = max(begun, default=self._backup.epoch)
        if data_directory.PROPOSAL in found:
            found[data_directory.PROPOSAL] = max(found[data_directory.PROPOSAL], self._highest_epoch)
        for name, position in found.items():
            (db / name).write_bytes(checkpoints.encode(position))
        return found

    @contextlib.contextmanager
    def download_end(self, chunks: int | None = _PREVIEWED_CHUNKS) -> t.Iterator[tuple[Path, dict[str, int]]]:
        """Yield a temporary directory with the last chunks of the log, for None with all, and its checkpoints."""
        with self.files.downloader.open_preview() as db:
            positions = self.read_checkpoints(db)
            self._download_chunks(db, chunks)
            yield db, positions

    def _download_chunks(self, db: Path, count: int | None) -> None:
        """Download those of the last ``count`` chunks, for None of all, that a directory lacks."""
        keys = sorted(key for key in self.list_pieces() if data_directory.CHUNK.search(key))
        lacking = [key for key in keys[-(count or 0) :] if not (db / FileKey.parse(key).name).exists()]
        if lost := self.files.fetch(lacking, {DB: db}):
            raise self.report_lost(lost)

    @contextlib.contextmanager
    def _download_last_event(self) -> t.Iterator[tuple[Path, dict[str, int]]]:
        """Do as ``download_end``, but download only as much as it takes to find a client's last event."""
        with self.files.downloader.open_preview() as db:
            positions = self.read_checkpoints(db)
            if (partial := self.files.fetch_tail(db)) and not self._has_client_event(db):
                gate.remove_file(partial)
            if not self.log.segments:
                self._download_chunks(db, 1)
            if not self._has_client_event(db):
                self._download_chunks(db, _PREVIEWED_CHUNKS)
            yield db, positions

    def _has_client_event(self, db: Path) -> bool:
        """Tell whether an event of a client is near the end of the log in a directory, which may lack chunks."""
        try:
            return candidates.find_last_client_event(Log(db), self.log.end) is not None
        except FormatError:
            return False

    def has_events(self) -> bool:
        """Tell whether a client has written to this log. That of a new cluster has only the events of its servers."""
        if self.log.end > emptiness.LONGEST_BYTES:
            return True
        with self.download_end(chunks=None) as (db, _positions):
            return not emptiness.is_empty(db)

    def describe(self, name: str, target: str) -> Description:
        """Check that the repository has all files of the log, and describe it for the restore of a cluster."""
        backup, downloader, pieces = self._backup, self.files.downloader, self.list_pieces()
        lost = [key for key in backup.files if not downloader.list_copies(key)]
        if chunks := [key for key in lost if FileKey.parse(key).is_log]:
            raise self.report_lost(chunks)
        with self._download_last_event() as (db, positions):
            kept, last_event = self._describe_kept(db)
            has_index = _INDEX_MAP in pieces and not (lost or downloader.download([_INDEX_MAP], db))
            indexed = index_rewind.read_reach(db) if has_index else 0
        stored = StoredParts(
            backup=backup.name,
            segments=[list(it) for it in self.log.segments],
            chunk_size=self.chunk_size,
            as_of=self._repository.rclone.settings.as_of,
        )
        suspects = [key for key in backup.corrupt if FileKey.parse(key).is_log]
        found = Blueprint(name, backup.cluster, self.files.version, backup.database, positions, pieces)
        found = dataclasses.replace(found, indexed=indexed, keys=backup.keys, suspects=suspects, stored=stored)
        if not indexed or suspects != backup.corrupt:
            found = found.without_index()
        count = len(self.log.segments)
        more = f" and {count:,} segment{'s' if count > 1 else ''}" if count else ""
        lines = [
            f"{target} gets backup {backup.name}{more} from the repository, up to position {self.log.end}",
            last_event,
            losses.format_revival(backup.name),
        ]
        return Description(blueprint=found.pack(), lines=lines, kept=kept)

    def _describe_kept(self, db: Path) -> tuple[candidates.CutFacts, str]:
        """Return the lineage and the last events of the log whose end is in a directory, and the line about them."""
        end, positions = self.log.end, self.log.list_epochs()
        epochs = tuple(EpochStart(position, epoch_id) for epoch_id, position in positions.items())
        kept: candidates.CutFacts = {
            **Lineage(end, epochs, self._backup.database).facts(),
            "records_end": None,
            "last": None,
            "last_of_clients": None,
        }
        with contextlib.suppress(FormatError):  # an encrypted log cannot be read
            log = Log(db)
            last, of_clients = log.find_last_event(end), candidates.find_last_client_event(log, end)
            kept["records_end"] = candidates.find_records_end(log, end)
            kept["last"] = describe_event(last) if last else None
            kept["last_of_clients"] = describe_event(of_clients) if of_clients else None
        if kept["last"]:
            return kept, losses.format_kept(kept)
        return kept, f"Last event kept:     not known; the log ends at about {format_time(self.log.last_ticks)}"


def _is_checkpoint(key: str, file: disk.File) -> bool:
    """Tell whether a file of a backup is one of the log's checkpoints."""
    return key.endswith(".chk") and file.size == len(checkpoints.encode(0))


class _NoOriginal(Exception):
    """The storage works, and has no repository of the original of a clone, which need not have one."""


def _open_repository(params: Params) -> storage.Repository:
    """Open the repository with this host's settings; raise StorageError if the inventory names another one."""
    stored = settings.load(params["repository"], params.get("as_of"))
    if (location := params.get("location")) and location.rstrip("/") != stored.location.rstrip("/"):
        raise StorageError(
            f"this host is set up for {stored.location}, but {settings.LOCATION} names another location",
            where=params["repository"],
            codes=[STORAGE],
            remedies=[Remedy("To store the new settings", Playbook("site"))],
        )
    try:
        return storage.open_repository(stored, params["cluster"])
    except storage.NoRepository:
        if params["target"] in ("", params["cluster"]):
            raise
    storage.open_repository(stored, params["target"])  # site has begun this one, so it is missing only in an outage
    raise _NoOriginal


def _open_log(repository: storage.Repository, name: str) -> _Reader:
    """Return the reader of the backup or the log with this name."""
    manifest = stored_files.require_manifest(repository, LogName.find_backup(name))
    own = segments.list_segments(repository, manifest.backup.database) if manifest.backup.database else []
    named = LogName.parse(name)
    log = stored_logs.follow_name(named, manifest, own) if named else StoredLog(manifest)
    return _Reader(repository, log, max((segment.epoch_number for segment in own), default=-1))


def _find_latest(
    repository: storage.Repository, backups: t.Sequence[Manifest], listed: t.Sequence[segments.Segment]
) -> StoredLog | None:
    """Return the newest log that has events of clients, so never that of a new cluster; None if there is none."""
    for log in stored_logs.list_newest_logs(backups, listed):
        if not log.manifest.backup.is_empty or (log.segments and _Reader(repository, log).has_events()):
            return log
    return None


def list_stored(params: Params) -> Result:
    """List the backups in the repository, and name its latest log. A failure is returned: a host may have a backup."""
    found: Result = {"backups": [], "latest": "", "until": "", "error": None, "doubt": None}
    try:
        repository = _open_repository(params)
        listing = repository.list_backups()
        found["backups"] = [_describe_listed(manifest) for manifest in listing.backups]
        latest = _find_latest(repository, listing.backups, segments.list_segments(repository))
    except _NoOriginal:
        return {"changed": False, "stored": found}
    except EventStoreError as error:
        return {"changed": False, "stored": {**found, "error": error.as_problem(STORAGE).facts()}}
    doubt = (stored_logs.report_gap(latest) if latest else None) or _report_unreadable(listing.unreadable, latest)
    found["doubt"] = doubt.facts() if doubt else None
    times = [BackupName.parse(each.name).time for each in listing.unreadable]
    if latest:
        found |= {"latest": latest.name, "until": format_time(latest.last_ticks)}
        times.append(format_second(latest.last_upload_ticks).replace("-", "").replace(":", ""))
    found["doubt_until"] = max(times, default="")
    warnings = [
        f"Backup {each.name} of the repository cannot be restored: {each.reason}" for each in listing.unreadable
    ]
    return {"changed": False, "stored": found, **({"warnings": warnings} if warnings else {})}


def _describe_listed(manifest: Manifest) -> Result:
    """Describe a backup of the repository with the keys that es_backup_info uses."""
    backup = manifest.backup
    facts = {"name": backup.name, "database": backup.database, "position": backup.position, "size": manifest.size}
    return {**facts, "history": backup.history, "is_empty": backup.is_empty}


def _report_unreadable(unreadable: t.Iterable[storage.Unreadable], latest: StoredLog | None) -> Problem | None:
    """Return a problem if a backup whose manifest cannot be read may have later events than the latest log."""
    for each in unreadable:
        if latest is None or BackupName.parse(each.name).time > BackupName.parse(latest.name).time:
            text = f"the newest backup in the repository may be {each.name}, but {each.reason}"
            remedy = stored_logs.suggest_log(latest) if latest else stored_logs.LIST_BACKUPS
            return Problem("backup-unknown", text, stored_logs.UNCHANGED, remedies=[remedy])
    return None


def describe_stored(params: Params) -> Result:
    """Return the blueprint and the preview of a backup or a log of the repository."""
    repository = _open_repository(params)
    try:
        description = _open_log(repository, params["backup"]).describe(params["backup"], params["target"])
    except CorruptionError as error:
        remedy = stored_files.suggest_same_log(repository, params["backup"])
        if remedy is None:
            raise
        raise CorruptionError(
            error.problem, where=error.where, hint=stored_logs.UNCHANGED, codes=error.codes, remedies=[remedy]
        ) from None
    return {"changed": False, "description": description}


def find_stored_point(params: Params) -> Result:
    """Look for restore_until in the segments of the repository."""
    point = parse_point(params["until"], where="restore_until")
    try:
        repository = _open_repository(params)
    except _NoOriginal:
        return {"changed": False, "found": {}}
    backups, listed = repository.list_backups().backups, segments.list_segments(repository)
    found = FoundPoint(backups=stored_logs.list_witnesses(backups))
    logs = stored_logs.list_logs_through(point, backups, listed)
    for log in logs:
        cut = _find_cut(_Reader(repository, log), point, listed)
        if cut and cut.position >= log.manifest.backup.position:  # else the backup has later events
            found = found._replace(exact=log.cut(cut.position).name, covering=log.name, warnings=cut.warnings)
            found = found._replace(database=log.manifest.backup.database, time_before=cut.time_before)
            found = found._replace(history_began=log.segments[-1].history_began, epochs=logs[-1].list_epochs())
            return {"changed": False, "found": found._asdict()}
    problem = stored_logs.report_missing_point(point, _find_latest(repository, backups, listed))
    return {"changed": False, "found": found._replace(problem=problem.facts())._asdict()}


def _find_cut(reader: _Reader, point: Point, listed: t.Sequence[segments.Segment]) -> _Cut | None:
    """Return where a log ends if it has only the writes before a point; None if its last chunks do not tell.

    Raise ServiceError for a position at which no record begins or ends, which is probably mistyped.
    """
    with reader.download_end() as (db, _positions):
        log = Log(db)
        position = search.find_position(log, point)
        before, after = log.find_previous(position), log.find_next(position)
        if before is None or stored_logs.has_other_events_before(point, reader.log, position, listed):
            return None
        if position not in (before.end, after.position if after else log.end):
            hint = f"{stored_logs.UNCHANGED}. Give the position of a record, or a time as 2026-12-18T14:05:00Z"
            raise ServiceError(f"no record begins or ends at {point}", hint=hint, codes=[NOT_IN_LOG])
        warnings = []
        if point.is_time and after and reader.log.is_restored_at(after.position):
            warnings.append(losses.format_possible_gap(before.time, after.time))
        return _Cut(search.find_cut(log, Point(position, is_time=False)), warnings, before.time)


def receive(backups: store.Store, name: str, settings_path: str, as_of: str) -> None:
    """Add a backup or a log of the repository to the backups of this host, as an ordinary backup of that name."""
    repository = stored_files.open_repository(settings_path, backups.path.name, as_of)
    reader = _open_log(repository, name)
    local_download.receive_with(
        backups, name, lambda path: _write_backup(reader, name, path), repository.rclone.location
    )


def _write_backup(reader: _Reader, name: str, directory: Path) -> None:
    """Download a log into an empty directory, and write the backup.json that lists its files."""
    original, pieces = reader.log.manifest.backup, reader.list_pieces()
    parts = {DB: directory / DB, INDEX: directory / INDEX}
    disk.LOCAL.make_directories(*parts.values())
    node_copy.require_space(directory, sum(piece.used for piece in pieces.values()))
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
        backup.epoch, backup.is_empty = positions[data_directory.EPOCH], emptiness.is_empty(parts[DB])
    (directory / backup_manifest.MANIFEST).write_text(backup.to_text(), "utf-8")


__all__ = ["Description", "FoundPoint", "describe_stored", "find_stored_point", "list_stored", "receive"]
