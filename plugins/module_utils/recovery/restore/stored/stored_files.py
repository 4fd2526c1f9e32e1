# SPDX-License-Identifier: GPL-3.0-or-later
"""Gets the files of a backup in the repository onto a host, and rebuilds the chunks that its segments continue."""

from __future__ import annotations

import functools
import os
import typing as t
from pathlib import Path

from ....common import meter
from ....common.errors import CorruptionError, FormatError, Remedy, ServiceError, StorageError
from ....database import chunk_files, exchange, gate
from ....database.disk import LOCAL
from ....database.file_key import FileKey
from ....database.identity import HEADER_BYTES
from ....database.move_aside import DB, DataDirectories
from ....host.files import atomic
from ....host.files.links import open_file
from ...repository import download, rebuild, segment_file, settings, storage, verification
from ...repository.log_name import LogName
from ...repository.manifest import Manifest, fingerprint
from ...repository.segments import Segment
from ...repository.survey import Survey
from ..staging import file_reuse
from ..staging.pieces import Piece
from ..staging.staged_files import Stager
from . import stored_logs
from .stored_logs import StoredLog

if t.TYPE_CHECKING:
    from ..staging.blueprint import Blueprint, StoredParts
    from ..staging.costs import Cost

CORRUPT = "restore-corrupt"
_SEGMENT_BATCH_BYTES = 64 * 1024 * 1024  # so much is on the disk twice, as segments and in their chunk
_WORK = ".rebuild"
_TAIL_BYTES = 4 * 1024 * 1024
_TAIL_SEGMENTS = 32  # a quiet cluster can have a day of segments in its last chunk, each of which costs two requests


def open_repository(settings_path: str, cluster: str, as_of: str) -> storage.Repository:
    """Open the repository of a cluster with the settings that this host has in a file, as it was at a time, if any."""
    return storage.open_repository(settings.load(settings_path, as_of), cluster)


def require_manifest(repository: storage.Repository, name: str) -> Manifest:
    """Return the manifest of a backup, with its files; raise ServiceError if the repository lacks it."""
    manifest = repository.load_manifest(name)
    if manifest is None:
        text, remedies = f"there is no backup {name}", [stored_logs.LIST_BACKUPS]
        raise ServiceError(text, where=repository.rclone.location, codes=["backup-missing"], remedies=remedies)
    return manifest


def suggest_same_log(repository: storage.Repository, name: str) -> Remedy | None:
    """Return the command that gets the events of a corrupt backup from an earlier one and its segments, if any does."""
    survey = Survey(repository)
    lost = survey.list_lost_files(survey.names).keys() - {LogName.find_backup(name)}
    backups = [each for each in survey.backups if each.backup.name not in lost]
    while same := stored_logs.find_same_log(name, backups, [each for each in survey.segments if each.is_intact]):
        if not survey.segment_list.open_range(same.manifest.backup.database, same.manifest.backup.position, same.end):
            return Remedy("To get the same events from an earlier backup", stored_logs.repeat_with(same))
    return None


class StoredFiles:
    """The files of a log in the repository, by their keys. The manifest of ``log`` must list its files."""

    def __init__(self, repository: storage.Repository, log: StoredLog, chunk_size: int) -> None:
        """``chunk_size`` is needed only if the log has segments."""
        self.log, self.downloader = log, download.Downloader(repository, log.manifest)
        self._repository, self._chunk_size = repository, chunk_size
        self.last_of_backup = find_last_chunk(log.manifest)
        self.version = log.manifest.backup.version  # of the server that wrote the last bytes fetched so far

    @functools.cached_property
    def rebuilt(self) -> list[str]:
        """The keys of the chunks that get bytes from segments, in order. The first is the backup's last chunk."""
        if not self.log.segments:
            return []
        first, last = self.log.manifest.backup.position // self._chunk_size, (self.log.end - 1) // self._chunk_size
        after = max(first, chunk_files.parse_number(FileKey.parse(self.last_of_backup).name) + 1)
        return [self.last_of_backup, *(str(FileKey(DB, chunk_files.format_name(n))) for n in range(after, last + 1))]

    def list_segments(self, key: str) -> list[Segment]:
        """List the segments from which a chunk is rebuilt."""
        number = chunk_files.parse_number(FileKey.parse(key).name)
        return [each for each in self.log.segments if each.start // self._chunk_size == number]

    def fetch(self, keys: t.Collection[str], directories: DataDirectories) -> list[str]:
        """Put these files into directories that lack them, and return the keys of those that have no intact copy.

        Raise ServiceError for a missing or damaged segment.
        """
        lost = []
        for part, directory in directories.items():
            whole = [key for key in keys if FileKey.parse(key).part == part and key not in self.rebuilt]
            lost += self.downloader.download(whole, directory)
        if not any(FileKey.parse(key).is_log for key in lost):
            lost += self._rebuild(keys, directories[DB], functools.partial(_keep_chunk, directories[DB]))
        return lost

    def verify(self, keys: t.Collection[str], scratch: Path) -> list[str]:
        """Do as ``fetch``, but keep no file. The directory ``scratch`` holds a chunk or two meanwhile."""
        lost = [key for key in keys if key not in self.rebuilt and not self.downloader.is_intact(key)]
        return lost + self._rebuild(keys, scratch, gate.remove_file)

    def require_no_known_damage(self) -> None:
        """Raise ServiceError for a segment that has failed a verification, unless an intact file has been put back."""
        for segment in (each for each in self.log.segments if each.is_damaged):
            if verification.read_back(self._repository, [segment]):
                raise self._report_segment(segment, "it is corrupt")

    def fetch_tail(self, directory: Path) -> Path | None:
        """Write only the end of the last chunk, after a hole, and return its path. This is for showing the last event.

        Return None if there is too little to leave any out, or if the chunk is complete, as its checksum needs all.
        """
        if not self.log.segments:
            return self._fetch_tail_of_backup(directory / FileKey.parse(self.last_of_backup).name)
        if len(self.log.segments) <= _TAIL_SEGMENTS:
            return None
        number = self.log.end // self._chunk_size
        tail = [each for each in self.log.segments[-_TAIL_SEGMENTS:] if each.start >= number * self._chunk_size]
        if not tail:
            return None
        chunk = directory / FileKey.parse(self.rebuilt[-1]).name
        chunk.touch()
        self._append(tail, tail[0].start, directory, is_preview=True)
        return chunk

    def _fetch_tail_of_backup(self, chunk: Path) -> Path | None:
        """Do ``fetch_tail`` for a log without segments."""
        file = self.log.manifest.backup.files[self.last_of_backup]
        if not 2 * _TAIL_BYTES < file.used < file.size:
            return None
        try:
            self.downloader.download_ends(self.last_of_backup, chunk, HEADER_BYTES, _TAIL_BYTES)
        except StorageError:  # the download of the whole chunk tells corruption from an outage
            gate.remove_file(chunk)
            return None
        return chunk

    def _rebuild(self, keys: t.Container[str], directory: Path, deliver: t.Callable[[Path], None]) -> list[str]:
        """Build the chunks from the first wanted one on, below a directory, and pass each finished one to ``deliver``.

        Return the key of the backup's last chunk if it is needed and lost.
        """
        first = next((key for key in self.rebuilt if key in keys), None)
        if first is None:
            return []
        with download.open_scratch(directory, _WORK) as work:
            if first == self.last_of_backup:
                position = self.log.manifest.backup.position
                if lost := self.downloader.download([first], work):
                    return lost
            else:
                position = chunk_files.parse_number(FileKey.parse(first).name) * self._chunk_size
            for batch in _split([segment for segment in self.log.segments if segment.end > position]):
                position = self._append(batch, position, work)
                for name in sorted(os.listdir(work))[:-1]:  # the next segment may still complete the last one
                    deliver(work / name)
            for name in os.listdir(work):
                deliver(work / name)
        return []

    def _append(self, batch: t.Sequence[Segment], position: int, work: Path, *, is_preview: bool = False) -> int:
        """Download segments, append them to the chunks in ``work``, and return the new end of the log."""
        with download.open_scratch(work) as scratch:
            download.download_paths(self._repository, {segment.path: segment.size for segment in batch}, scratch)
            for segment in batch:
                try:
                    position = rebuild.append(work, position, scratch / segment.path, segment.end)
                except FileNotFoundError:
                    raise self._report_segment(segment, "it is missing, or cannot be decrypted") from None
                except (CorruptionError, FormatError) as error:
                    raise self._report_segment(segment, error.problem) from None
                if not is_preview and segment_file.read(scratch / segment.path).read_last_time() not in (
                    None,
                    segment.ticks,
                ):
                    raise self._report_segment(segment, "it has the records of another log")
                meter.advance(segment.size)
            self.version = segment_file.read(scratch / batch[-1].path).version or self.version
        return position

    def _report_segment(self, segment: Segment, problem: str) -> ServiceError:
        """Return the error for an unusable segment, with the command that restores the log before it."""
        self._repository.suspects.add(segment.path)
        before = StoredLog(self.log.manifest, self.log.segments[: self.log.segments.index(segment)])
        return ServiceError(
            f"the segment from position {segment.start} is unusable: {problem}",
            where=f"{self._repository.rclone.location}/{segment.path}",
            codes=[CORRUPT],
            remedies=[stored_logs.suggest_log(before)],
        )


def find_last_chunk(manifest: Manifest) -> str:
    """Return the key of the chunk in which the log of a backup ends."""
    return max(key for key in manifest.backup.files if chunk_files.CHUNK.search(key))


def _split(segments: t.Iterable[Segment]) -> t.Iterator[list[Segment]]:
    """Divide segments into batches, each of which one rclone process downloads."""
    batch, size = [], 0
    for segment in segments:
        batch.append(segment)
        size += segment.size
        if size >= _SEGMENT_BATCH_BYTES:
            yield batch
            batch, size = [], 0
    if batch:
        yield batch


def _keep_chunk(directory: Path, chunk: Path) -> None:
    """Bring a rebuilt chunk to the disk, and move it into a directory, in place of what an earlier run has built."""
    atomic.sync_file(chunk)
    LOCAL.remove_notes(directory, [chunk.name])
    gate.move(chunk, directory / chunk.name)


class RepositoryStager(Stager):
    """Stages a blueprint whose files are in the repository. This host downloads them into the staging directories."""

    def __init__(self, data_dirs: DataDirectories, blueprint: Blueprint, settings_path: str) -> None:
        """Take up the files that an earlier run has staged. The repository is opened only if some are missing."""
        super().__init__(data_dirs, blueprint, is_local=True, verify=True)
        self._settings_path = settings_path

    def _compare(self, *, keeps_index: bool = True) -> file_reuse.Delta:  # noqa: ARG002 -- the backup's index is taken
        """Find the node's files with the size and the ends of a wanted one. Each is kept if it passes its checksum."""
        pieces, matches = dict(self._blueprint.pieces), {}
        final = {key: piece for key, piece in pieces.items() if piece.is_final}
        with meter.step("comparing the files", read_only=True):
            own = _sample_own_files(self._data_dirs, {piece.size for piece in final.values()})
        for key, piece in final.items():
            if same := own.get(piece.middle):
                pieces[key] = same._replace(path=piece.path, crc32=piece.crc32, is_final=True)
                matches[key] = file_reuse.Match(same, needs_check=True)
        return file_reuse.Delta(pieces, matches, rewind=None, indexed=self._blueprint.indexed, shared=0)

    def _estimate_cost(self, delta: file_reuse.Delta, missing: t.Mapping[str, Piece]) -> Cost:
        """Count the files that the node lacks as transferred, and not as read from its disks."""
        cost = super()._estimate_cost(delta, missing)
        lacking = sum(piece.used for key, piece in missing.items() if key not in delta.matches)
        return {**cost, "read": cost["read"] - lacking, "transfer": lacking}

    def _is_file_staged(self, key: str, piece: Piece) -> bool:  # noqa: ARG002 -- a rebuilt chunk's size is not known
        """Tell whether a file is staged. It has got its name only after its check."""
        return bool(self._exchange and FileKey.parse(key).locate(self._exchange.staging).exists())

    def _link_kept_files(self, staging: DataDirectories) -> tuple[file_reuse.Delta, list[str]]:
        """Delete the partial downloads of a killed run, and link the files that the node keeps."""
        for directory in staging.values():
            download.remove_scratch(directory)
            download.remove_scratch(directory, _WORK)
        return super()._link_kept_files(staging)

    def _copy_or_verify(self, pieces: t.Mapping[str, Piece], staging: DataDirectories | None) -> list[str]:
        """Download files to the staging directories, or without these only verify them. Return the corrupt keys."""
        if not pieces:
            return []
        stored = t.cast("StoredParts", self._blueprint.stored)
        repository = open_repository(self._settings_path, self._blueprint.cluster, stored["as_of"])
        log = StoredLog(require_manifest(repository, stored["backup"]), [Segment(*it) for it in stored["segments"]])
        files = StoredFiles(repository, log, stored["chunk_size"])
        title = "downloading from the repository" if staging else "verifying the files in the repository"
        with meter.step(title, sum(piece.used for piece in pieces.values()), read_only=not staging):
            if staging:
                lost = files.fetch(pieces, staging)
            else:
                with t.cast(exchange.Exchange, self._exchange).open() as scratch:
                    lost = files.verify(pieces, scratch[DB])
        chunks = [key for key in lost if FileKey.parse(key).is_log]
        if chunks and (remedy := suggest_same_log(repository, self._blueprint.name)):
            problem = f"{gate.list_names(chunks)} of backup {stored['backup']} is corrupt or missing"
            raise CorruptionError(problem, where=repository.rclone.location, codes=[CORRUPT], remedies=[remedy])
        return lost


def _sample_own_files(data_dirs: DataDirectories, sizes: t.Container[int]) -> dict[str, Piece]:
    """Describe a node's live and set-aside files of these sizes, by their fingerprints. A live one is preferred."""
    found: dict[str, Piece] = {}
    for place in file_reuse.list_places(data_dirs):
        for piece in file_reuse.sample_files(place, sizes, corrupt=()):
            try:
                with open_file(Path(piece.path)) as descriptor:
                    found.setdefault(fingerprint(descriptor), piece)
            except OSError:  # noqa: PERF203 -- a running node has replaced it, so it is downloaded
                continue
    return found
