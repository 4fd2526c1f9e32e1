# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes an ordinary backup from a copy of a data directory, which it only reads.

The index is left out: nothing shows that a stream existence filter is stale, and such a filter hides events (measured).
"""

from __future__ import annotations

import contextlib
import itertools
import os
import typing as t
import zlib
from pathlib import Path

from ...common import data_files, meter
from ...common.errors import ConfigError, CorruptionError, FormatError, Playbook, Remedy, ServiceError, StorageError
from ...common.space import format_byte_size
from ...database import backup_manifest, checkpoints, data_directory, disk, emptiness, history_marker, index_tables
from ...database.backup_manifest import Backup, BackupName
from ...database.chunk_files import Chunk
from ...database.file_key import FileKey
from ...database.lineage import ORIGINAL_HISTORY
from ...database.log import records
from ...database.log.points import format_second
from ...database.move_aside import DB
from ...host.files import atomic, locations
from ..backup import mounts, node_copy, store
from ..repository import node_upload
from ..restore.staging.pieces import cut_chunk
from . import foreign_copy
from .foreign_copy import REFUSED, IntactLog

_SAMPLED_RECORDS = 1000


class Request(t.NamedTuple):
    """An import of the database at or below ``source`` into the directory of backups ``path``.

    ``version``: that of the cluster, which is assumed unless the copy has a history marker. ``data``: the directory of
    a node of this host, whose account will run the verification; empty if there is none. ``repository``: the file with
    the settings of the repository that also gets the backup; empty if there is none.
    """

    source: Path
    path: str
    cluster: str
    version: str
    data: str = ""
    repository: str = ""

    @property
    def backups(self) -> store.Store:
        return store.Store(locations.expand(self.path), self.cluster)


class Imported(t.NamedTuple):
    """The ``backup`` in ``directory``, and the data directory ``source`` from which it was made.

    ``last_event``: its time in UTC; empty if there is none. ``cut``: how far the node had written beyond ``position``.
    ``rebuild_seconds``: an estimate for the index. ``is_uploaded``: it is new in the repository; None without one.
    """

    backup: str
    directory: str
    source: str
    database: str
    last_event: str
    position: int
    cut: int
    size: int
    rebuild_seconds: int
    warnings: list[str]
    is_changed: bool = False
    is_uploaded: bool | None = None


class _FileState(t.NamedTuple):
    """What changes when a file is written or replaced."""

    size: int
    modified_ns: int


class _StoredChunk(t.NamedTuple):
    """A complete chunk in the ``directory`` of an earlier import, with its entry in that manifest."""

    directory: Path
    file: disk.File


def run(request: Request, *, check: bool) -> Imported:
    """Import a copy up to its last complete batch, unless the store has its log already.

    An earlier import of the same log is deleted and replaced if it is damaged. ``check``: verify, but write nothing.
    """
    db = _locate_source(request._replace(source=Path(locations.expand(str(request.source)))))
    before = _read_file_states(db)
    try:
        with _explain_file_errors(db, request.backups):
            with meter.step("finding the end of the log", read_only=True):
                intact = foreign_copy.find_intact_log(db)
            new = _plan_backup(request, intact)
            result = _describe(request, intact, new)
            is_needed = not _has_intact_backup(request.backups, new.name)
            if is_needed and check:
                shared = _find_stored_chunks(request.backups, intact, new.name)
                node_copy.require_space(request.backups.path, result.size - _count_shared_bytes(shared))
                _verify_chunks(intact, shared)
                _require_unchanged(db, before)
            elif is_needed:
                _write_backup(request, intact, new, before)
    except (CorruptionError, FormatError):
        _require_unchanged(db, before)  # a file that changes while it is read only looks corrupt
        raise
    if not request.repository:
        return result._replace(is_changed=is_needed)
    is_uploaded = _upload(request, new.name, check=check)
    return result._replace(is_changed=is_needed or is_uploaded, is_uploaded=is_uploaded)


def _upload(request: Request, name: str, *, check: bool) -> bool:
    """Store what the repository lacks of an imported backup, and tell whether it is new there.

    The job send still passes it to eventstore_backup_send, so it is not noted as sent.
    """
    directory = request.backups.path / name
    try:
        is_new = name not in node_upload.open_stored(request.repository, request.cluster).list_names()
        if not check:
            node_upload.upload_local(request.repository, directory)
    except ServiceError as error:
        if check:
            raise
        raise node_upload.report_not_uploaded(directory, error) from None
    return is_new


def _locate_source(request: Request) -> Path:
    """Return the data directory to import; raise an error if a node uses it, or the backup would be written into it."""
    if not request.source.is_absolute():
        raise ConfigError(f"expected an absolute path, got {request.source}", where="import_path", hint=REFUSED)
    backups = request.backups.path
    if locations.is_inside(backups, request.source) or locations.is_inside(request.source, backups):
        raise ServiceError(
            f"contains the directory of the backups, {backups}, or lies in it",
            where=str(request.source),
            hint=f"{REFUSED}. Name a directory that has only the copy, or set eventstore_backup_dir to another one",
        )
    db = foreign_copy.find_database(Path(os.path.realpath(request.source)))
    if writers := disk.LOCAL.name_writers(db):
        raise _report_running_node(db, f"{writers} has its files open for writing")
    mounts.require_mounted(str(backups), request.data)
    return db


def _report_running_node(db: Path, evidence: str) -> ServiceError:
    """Return the error for a directory that is still being written."""
    return ServiceError(
        f"expected a finished copy, but this is the directory of a running node, or is still being copied: {evidence}",
        where=str(db),
        hint=f"{REFUSED}. Import a snapshot of it, or wait until the copy has finished",
        remedies=[Remedy("To back up a running node of this cluster", Playbook("backup"))],
    )


def _read_file_states(db: Path) -> dict[str, _FileState]:
    """Return the size and the modification time of each file of a log, by name."""
    states = {}
    for name in filter(data_directory.LOG_FILE.fullmatch, os.listdir(db)):
        with contextlib.suppress(FileNotFoundError):  # it was just replaced, which the comparison shows
            status = (db / name).lstat()
            states[name] = _FileState(status.st_size, status.st_mtime_ns)
    return states


def _require_unchanged(db: Path, before: t.Mapping[str, _FileState]) -> None:
    """Raise ServiceError if the log has changed since ``before``. A node on another host shows only in this way."""
    after = _read_file_states(db)
    if changed := sorted(name for name in {*before, *after} if before.get(name) != after.get(name)):
        raise _report_running_node(db, f"{changed[0]} has changed during the import")


@contextlib.contextmanager
def _explain_file_errors(db: Path, backups: store.Store) -> t.Iterator[None]:
    """Tell by its path whether an error in the block is the fault of the copy, or of the backup disk."""
    try:
        with disk.detect_damage(db):
            yield
    except disk.Corrupt as error:
        raise foreign_copy.report_corruption(error.path, error.reason) from None
    except OSError as error:
        if Path(str(error.filename)).is_relative_to(db):
            hint = f"{REFUSED}. Check that the copy is mounted, and that the playbook runs with --become"
            raise StorageError(f"cannot be read: {error.strerror}", where=str(error.filename), hint=hint) from None
        hint = store.advise_on_error(error)
        raise StorageError(f"the import has failed: {error.strerror}", where=str(backups.path), hint=hint) from None


def _plan_backup(request: Request, intact: IntactLog) -> Backup:
    """Return the manifest of the new backup, still without files. Its time is that of the last record in the log."""
    log = intact.log
    time = format_second(log.last.time if log.last else intact.epoch.time).replace("-", "").replace(":", "")
    mark = history_marker.read_mark(str(log.directory))
    return Backup(
        cluster=request.cluster,
        node=BackupName.of_import(time, log.end, intact.epoch.id).node,
        version=mark.version if mark else request.version,
        time=time,
        position=log.end,
        epoch=intact.epoch.position,
        history=history_marker.read_history(log.directory, if_unmarked=ORIGINAL_HISTORY).name,
        is_checked=True,
    )


def _describe(request: Request, intact: IntactLog, new: Backup) -> Imported:
    """Return what the operator is told about an import, which is the same in a dry run and in a repeated run."""
    log = intact.log
    last_event = log.find_last_event(log.end)
    size = _count_bytes(intact)
    return Imported(
        backup=new.name,
        directory=str(request.backups.path / new.name),
        source=str(log.directory),
        database=records.parse_epoch(next(log.walk())).id,
        last_event=format_second(last_event.time) if last_event else "",
        position=log.end,
        cut=intact.reached - log.end,
        size=size,
        rebuild_seconds=_estimate_rebuild_seconds(intact, size),
        warnings=intact.warnings,
    )


def format_result(result: Imported, *, check: bool) -> list[str]:
    """Return the lines that are printed for the result of ``run``."""
    cut = f"up to {format_byte_size(result.cut)} after it were cut" if result.cut else "nothing was cut"
    rebuild = meter.format_duration(result.rebuild_seconds)
    outcome = "would be imported" if check else "was imported"
    upload = ("would be uploaded to" if check else "was uploaded to") if result.is_uploaded else "is already in"
    return [
        f"found database {result.database} in {result.source}, with {format_byte_size(result.size)} of log",
        f"its last event is of {result.last_event}" if result.last_event else "it has no event",
        f"its last complete batch ends at position {result.position}; {cut}",
        f"after a restore, each node needs about {rebuild} to rebuild its index, unless it has one of this log",
        f"retention never deletes an import; remove {result.directory} when you no longer need it",
        *([f"it {upload} the repository, where it never expires"] if result.is_uploaded is not None else []),
        f"it {outcome if result.is_changed else 'is already imported'} as backup {result.backup}",
    ]


def _count_bytes(intact: IntactLog) -> int:
    """Return the bytes of the chunk files that the backup gets, without the unused end of the last one."""
    *complete, last = intact.log.chunks
    last_bytes = last.size if intact.is_whole(last) else cut_chunk(last, intact.log.end).used
    return sum(chunk.size for chunk in complete) + last_bytes


def _estimate_rebuild_seconds(intact: IntactLog, size: int) -> int:
    """Estimate how long a node takes to index ``size`` bytes of records like the last ones of the log."""
    lengths = [record.length for record in itertools.islice(intact.log.walk_back(intact.log.end), _SAMPLED_RECORDS)]
    count = size * len(lengths) / sum(lengths)
    return index_tables.estimate_rebuild_seconds(count, size)


def _has_intact_backup(backups: store.Store, name: str) -> bool:
    """Tell whether the store has a backup of this name that has all its files, and has not failed a check."""
    if name not in (entry.name for entry in backups.all()) or backups.noted(name, store.FAILED):
        return False
    try:
        node_copy.require_whole(backup_manifest.load(backups.path / name))
    except (CorruptionError, FormatError):
        return False
    return True


def _find_stored_chunks(backups: store.Store, intact: IntactLog, name: str) -> dict[str, _StoredChunk]:
    """Find the chunks that other imports have, by name. The same header and footer mean the same ID and checksum."""
    wanted = {chunk.name: chunk for chunk in intact.log.chunks if intact.is_whole(chunk)}
    found = {}
    for entry in reversed(backups.all()):
        if not (wanted and entry.is_imported) or entry.name == name or entry.status.failed:
            continue
        # What cannot be read here is copied instead, which reports a fault of the copy.
        with contextlib.suppress(FormatError, OSError):
            for key, file in backup_manifest.load(entry.path).files.items():
                chunk = wanted.get(FileKey.parse(key).name)
                if chunk and _is_same_chunk(chunk, entry.path / key, file):
                    found[chunk.name] = _StoredChunk(entry.path / DB, file)
                    del wanted[chunk.name]
    return found


def _is_same_chunk(chunk: Chunk, stored: Path, file: disk.File) -> bool:
    """Tell whether a file of a backup is a whole copy of a complete chunk."""
    is_whole = stored.is_file() and file.used == file.size == chunk.size == stored.stat().st_size
    return is_whole and node_copy.read_ends(stored) == node_copy.read_ends(chunk.path)


def _count_shared_bytes(shared: t.Mapping[str, _StoredChunk]) -> int:
    """Return the bytes of the chunks that need not be copied."""
    return sum(stored.file.size for stored in shared.values())


def _verify_chunks(intact: IntactLog, shared: t.Iterable[str]) -> None:
    """Raise CorruptionError if a chunk to copy does not match its checksum. A real run finds that out as it copies."""
    skipped = {*intact.verified, *shared}
    chunks = [chunk for chunk in intact.log.chunks if intact.is_whole(chunk) and chunk.name not in skipped]
    with meter.step("verifying the copy", sum(chunk.size for chunk in chunks), read_only=True):
        for chunk in chunks:
            if not foreign_copy.matches_checksum(chunk):
                raise foreign_copy.report_corruption(chunk.path)


def _write_backup(request: Request, intact: IntactLog, new: Backup, before: t.Mapping[str, _FileState]) -> None:
    """Copy the log into the store. Only when that is complete, delete a damaged backup of the same name."""
    backups = request.backups
    backups.create()
    with backups.begun(new):
        _store_chunks(backups, intact, new)
        for name, position in _list_checkpoints(intact).items():
            content = checkpoints.encode(position)
            backups.disk.write(new.path / DB / name, content)
            new.files[str(FileKey(DB, name))] = disk.File(len(content), len(content), zlib.crc32(content))
        for key in new.files:
            _give_to_node(new.path / key, request.data)
        _require_unchanged(intact.log.directory, before)
        node_copy.require_whole(new)
        new.is_empty = emptiness.is_empty(new.path / DB)
        for damaged in backups.all():
            if damaged.name == new.name:
                backups.remove(damaged)
        backups.finish(new)


def _store_chunks(backups: store.Store, intact: IntactLog, new: Backup) -> None:
    """Put the chunks into the new backup: hard-link those that other imports have, and copy the rest."""
    linked = _find_stored_chunks(backups, intact, new.name)
    for name, stored in list(linked.items()):
        if not backups.disk.link(stored.directory, new.path / DB, [name]):
            del linked[name]
    size = _count_bytes(intact) - _count_shared_bytes(linked)
    node_copy.require_space(backups.path, size)  # the remains of a killed run are gone by now
    with meter.step("copying the data", size):
        for chunk in intact.log.chunks:
            key = str(FileKey(DB, chunk.name))
            if chunk.name in linked:
                new.files[key] = linked[chunk.name].file
            else:
                new.files[key] = _copy_chunk(intact, chunk, new.path / key)


def _copy_chunk(intact: IntactLog, chunk: Chunk, target: Path) -> disk.File:
    """Copy a chunk and compare its checksum. The one with the cut is filled with zeros, so that a node can write on."""
    if intact.is_whole(chunk):
        return disk.copy_file(chunk.path, target, chunk.size)
    piece = cut_chunk(chunk, intact.log.end)
    file = disk.copy_file(chunk.path, target, piece.used, is_checked=False)
    target.chmod(disk.NODE_MODE)  # a complete chunk is read-only
    os.truncate(target, piece.size)
    return file._replace(size=piece.size)


def _list_checkpoints(intact: IntactLog) -> dict[str, int]:
    """Return the checkpoint values for the new backup by file name; proposal.chk only if the imported copy has it."""
    end, epoch = intact.log.end, intact.epoch
    positions = {
        data_files.WRITER: end,
        checkpoints.CHASER: end,
        checkpoints.EPOCH: epoch.position,
        checkpoints.TRUNCATE: -1,
    }
    try:
        proposal = checkpoints.read_checkpoint(intact.log.directory, data_directory.PROPOSAL)
    except FormatError:  # the last epoch says which number was proposed at least
        proposal = epoch.number
    if proposal is not None:
        positions[data_directory.PROPOSAL] = max(proposal, epoch.number)
    return positions


def _give_to_node(path: Path, data: str) -> None:
    """Give a file the mode and the owner of a node's files, and sync it.

    A verification runs the server as the owner of the backup's files, and those of the copy can belong to anyone.
    """
    if os.geteuid() == 0:
        owner = os.stat(data if os.path.isdir(data) else path.parent)
        with contextlib.suppress(PermissionError):  # NFS can deny that even to root
            os.chown(path, owner.st_uid, owner.st_gid)
    path.chmod(disk.NODE_MODE)
    atomic.sync_file(path)
