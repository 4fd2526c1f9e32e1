# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the end of one log in the repository, and describes it for a restore."""

from __future__ import annotations

import contextlib
import dataclasses
import shlex
import typing as t
from pathlib import Path

from ....common import data_files
from ....common.errors import CorruptionError, FormatError, StorageError
from ....database import checkpoints, chunk_files, data_directory, disk, emptiness, gate, index_rewind, old_index
from ....database.file_key import FileKey
from ....database.identity import HEADER_BYTES
from ....database.lineage import EpochStart, Lineage
from ....database.log.points import format_time
from ....database.log.reader import Log
from ....database.log.summary import describe_event
from ....database.move_aside import DB, INDEX
from ...repository import download, segment_file, storage
from ...repository.rclone import make_scratch
from ...repository.settings import STORAGE
from ..choice import candidates, losses
from ..staging.blueprint import Blueprint, StoredParts
from ..staging.pieces import Piece
from . import stored_files, stored_logs
from .other_logs import OtherLog
from .stored_files import StoredFiles
from .stored_logs import StoredLog

if t.TYPE_CHECKING:
    from ....database.log.records import Record
    from ...repository.layout import Copy
    from ...repository.segments import Segment

_INDEX_MAP = str(FileKey(INDEX, data_directory.INDEX_MAP))
_PREVIEWED_CHUNKS = 2  # the last one can be empty
_SEARCHED_BYTES, _BATCH_GROWTH = 64 * 1024 * 1024, 16  # of one download in the search for an event


class Description(t.TypedDict):
    """A log of the repository: its packed ``blueprint``, the ``lines`` of the preview, and what is ``kept``.

    ``later``: the logs of the repository with events that it lacks. ``is_empty``: it has no event of a client.
    """

    blueprint: str
    lines: list[str]
    kept: candidates.CutFacts
    later: list[OtherLog]
    is_empty: bool


class StoredReader:
    """Reads one log of the repository, from its ``files``, up to the ``checkpoints`` that a restored node gets."""

    def __init__(self, repository: storage.Repository, log: StoredLog, highest_epoch: int = -1) -> None:
        """``highest_epoch``: the highest number in any branch, which the restored nodes must not use again."""
        if not log.manifest.backup.files:  # a listing leaves them out
            log = log._replace(manifest=stored_files.require_manifest(repository, log.manifest.backup.name))
        self.log, self._repository, self._highest_epoch = log, repository, highest_epoch
        self._backup = log.manifest.backup
        self._downloader = download.Downloader(repository, log.manifest)
        self._require_retrieved()
        self._last_chunk = self._read_last_header() if log.segments else None
        self.chunk_size = self._last_chunk.chunk_size if self._last_chunk else 0
        self.files = StoredFiles(repository, log, self.chunk_size)
        self.files.downloader = self._downloader  # which has listed the objects

    def _require_retrieved(self) -> None:
        """Raise StorageError if this log needs archived files, and the smallest of them cannot be read."""
        best = [copies[0] for copies in map(self._downloader.list_copies, self._backup.files) if copies]
        needed: list[Copy | Segment] = [*best, *self.log.segments]
        archived = sorted((each for each in needed if each.is_archived), key=lambda each: each.size)
        try:
            with self._downloader.open_preview() as scratch:
                self._repository.rclone.download([each.path for each in archived[:1]], scratch)
        except StorageError as error:
            raise StorageError(
                f"{self.log.name} needs {len(archived):,} files that are in an archive storage class. {error.problem}",
                where=error.where,
                hint=f"{stored_logs.UNCHANGED}. Retrieve all archived objects below that path, in S3 with "
                f"`rclone backend restore {shlex.quote(error.where)} -o priority=Standard -o lifetime=7`, "
                "and try again",
                codes=[STORAGE],
            ) from None

    def list_lost_chunks(self) -> list[str]:
        """List the chunks and checkpoints of the backup that the repository lacks, or has only with known damage."""
        lost = []
        for key in self._backup.files:
            is_in_doubt = all(copy.is_damaged for copy in self._downloader.list_copies(key))
            if is_in_doubt and FileKey.parse(key).is_log and not self._downloader.is_intact(key):
                lost.append(key)
        return lost

    def find_last_client_event(self) -> Record | None:
        """Return the last event of a client, if the last chunks have one. Raise FormatError for an encrypted log."""
        with self.download_end() as (db, _positions):
            log = Log(db)
            events = log.select_events(log.walk_back(self.log.end))
            return next(filter(emptiness.is_of_client, events), None)

    def _read_last_header(self) -> chunk_files.Chunk:
        """Read the size and the format of the chunks from the header of the backup's last one.

        Where the copies of that header differ, the checksum decides. Otherwise the download of the chunk verifies it.
        """
        key, rclone = stored_files.find_last_chunk(self.log.manifest), self._repository.rclone
        headers = {}
        copies = self._downloader.list_copies(key)
        for copy in [each for each in copies if not each.is_archived] or copies:
            try:
                head = rclone.read_part(copy.path, 0, HEADER_BYTES)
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
        self._repository.suspects.update(copy.path for copy in copies)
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
            found[data_files.WRITER] = found[checkpoints.CHASER] = self.log.end
            found[checkpoints.TRUNCATE] = -1
            # The first segment of an epoch may only complete the chunk into which its record did not fit.
            begun = [each.epoch_position for each in self.log.segments if each.epoch_position < self.log.end]
            found[checkpoints.EPOCH] = max(begun, default=self._backup.epoch)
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
        keys = sorted(key for key in self.list_pieces() if chunk_files.CHUNK.search(key))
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
        """Tell whether a client may have written to the segments of this log, which follow an empty backup."""
        try:
            return emptiness.Search().shows_use(self._read_events_back())
        except (CorruptionError, FormatError, FileNotFoundError):  # a restore of this log reports it
            return True

    def _read_events_back(self) -> t.Iterator[Record]:
        """Yield the events of the segments, the last first. Each download is larger, as the first usually suffices."""
        unread, count = list(self.log.segments), 1
        while unread:
            batch, size = list["Segment"](), 0
            while unread and len(batch) < count and size < _SEARCHED_BYTES:
                batch.append(unread.pop())
                size += batch[-1].size
            count *= _BATCH_GROWTH
            with make_scratch() as scratch:
                self._repository.download_readable([segment.path for segment in batch], scratch)
                for segment in batch:
                    events = segment_file.read(scratch / segment.path).read_events_back()
                    yield from (event for event in events if event.position < segment.end)

    def describe(self, name: str, target: str) -> Description:
        """Check that the repository has all files of the log, and describe it for the restore of a cluster."""
        backup, downloader, pieces = self._backup, self.files.downloader, self.list_pieces()
        lost = [key for key in backup.files if not downloader.list_copies(key)]
        if chunks := self.list_lost_chunks():
            raise self.report_lost(chunks)
        self.files.require_no_known_damage()
        with self._download_last_event() as (db, positions):
            kept, last_event = self._describe_kept(db)
            is_empty = not kept["last_of_clients"] and emptiness.is_empty(db)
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
        if not indexed or suspects != backup.corrupt or old_index.may_rebuild(backup.version, found.version):
            found = found.without_index()
        count = len(self.log.segments)
        more = f" and {count:,} segment{'s' if count > 1 else ''}" if count else ""
        lines = [
            f"{target} gets backup {backup.name}{more} from the repository, up to position {self.log.end}",
            last_event,
        ]
        return Description(blueprint=found.pack(), lines=lines, kept=kept, later=[], is_empty=is_empty)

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
