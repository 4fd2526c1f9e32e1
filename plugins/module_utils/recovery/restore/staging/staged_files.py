# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the complete target database in a node's staging directories, while the node runs.

Files that the node already has are hard-linked, so they take no time and no space, and the data that the exchange sets
aside stay complete too. A staged file gets its name only when it is verified and on disk, so the next run resumes.
file_reuse.py decides which files a node keeps; ``Stager._link_kept_files`` carries that out.
"""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from pathlib import Path

from ....common import data_files, meter
from ....common.errors import FormatError, ServiceError
from ....common.explanations import explain_files
from ....database import checkpoints, contents, data_directory, disk, exchange, gate, index_rewind, move_aside
from ....database.disk import LOCAL
from ....database.file_key import FileKey
from ....database.integrity import last_verification
from ....database.move_aside import DB, INDEX, DataDirectories
from ....host.files import atomic
from ...backup import node_copy
from . import file_checks, file_reasons, file_reuse
from .blueprint import Blueprint
from .costs import NO_SPACE, Cost, DiskUse, count_beyond_reserve
from .pieces import Piece, sample

PART = "incoming.part"
FRESH_S = 24 * 3600  # for so long, a resumed restore trusts the check of a kept file


class Staged(t.TypedDict):
    """What is left to do: the files still ``missing`` in the ``staging`` directories, and the ``corrupt`` sources."""

    staging: dict[str, str]
    missing: list[str]
    corrupt: list[str]


class Stager:
    """Stages a blueprint for one node. ``is_local``: its pieces are on this host. ``verify``: read all kept files."""

    def __init__(
        self, data_dirs: DataDirectories, blueprint: Blueprint, *, is_local: bool, verify: bool, version: str = ""
    ) -> None:
        """Take up the files that an earlier run has staged for this blueprint, if there are any.

        ``version``: the one with which the node will start, if that can be another than it has run.
        """
        self._version = version
        self._data_dirs, self._blueprint, self._is_local, self._verify = data_dirs, blueprint, is_local, verify
        self._exchange = self._find_exchange()

    def _find_exchange(self) -> exchange.Exchange | None:
        """Return the staging directories of this blueprint, unless their files are already in the place of the data."""
        purposes = (self._blueprint.name, self._blueprint.draft or self._blueprint.name)
        for found in exchange.find_all(self._data_dirs):
            if found.journal.purpose in purposes and not found.has_arrived:
                return found
        return None

    @property
    def is_staged(self) -> bool:
        """Whether an earlier run has staged all files, recently enough to use them without another check."""
        found = self._exchange
        return bool(
            found and found.is_sealed and found.journal.purpose != self._blueprint.draft and not _is_stale(found)
        )

    def measure(self) -> Cost:
        """Work out what the node keeps, reads and transfers, if the kept files pass their check. Changes nothing."""
        delta = self._compare()
        if self._exchange and self.is_staged:  # which may have found the index corrupt
            if f"{INDEX}/{data_directory.INDEX_MAP}" not in self._exchange.journal.coming:
                delta = delta._replace(indexed=0, rewind=None)
            missing = {}
        else:
            missing = self._list_missing(delta)
        file_reasons.explain_choices(delta, missing, is_backup_named=self._verify)
        return self._estimate_cost(delta, missing)

    def _compare(self, *, keeps_index: bool = True) -> file_reuse.Delta:
        """Find out which files the node can keep. Without ``keeps_index``, it keeps no index of its own."""
        with meter.step("comparing the files", read_only=True):
            return file_reuse.compare(
                self._data_dirs, self._blueprint, verify=self._verify, keeps_index=keeps_index, version=self._version
            )

    def _estimate_cost(self, delta: file_reuse.Delta, missing: t.Mapping[str, Piece]) -> Cost:
        """Add up the bytes that the node keeps, reads and transfers to stage the ``missing`` files."""
        copies = {key: piece for key, piece in missing.items() if key not in delta.matches}
        checks = [piece for key, piece in missing.items() if key in delta.matches and delta.matches[key].needs_check]
        tables = list(delta.rewind.list_kept().values()) if delta.rewind else []
        kept_paths = {*map(str, tables), *(match.own.path for match in delta.matches.values())}
        trimmed, copied = self._measure_table_to_trim(delta.rewind), _sum_used(copies.values())
        dropped = delta.rewind.dropped if delta.rewind and trimmed else 0
        return Cost(
            keep=_sum_used(delta.pieces.values()) - copied + sum(path.stat().st_size for path in tables),
            read=_sum_used(checks) + trimmed + dropped + (copied if self._is_local else 0),
            transfer=0 if self._is_local else copied,
            position=self._blueprint.position,
            indexed=delta.indexed,
            rebuild=self._estimate_rebuild(delta.indexed),
            chunks=sum(key.startswith(DB) for key in delta.pieces),
            disks=[
                {**self._measure_disk(DB, _sum_sizes(copies, DB), kept_paths), "unwritten": _sum_unwritten(copies)},
                self._measure_disk(INDEX, _sum_sizes(copies, INDEX) + trimmed, kept_paths),
            ],
        )

    def _measure_table_to_trim(self, rewind: index_rewind.Rewind | None) -> int:
        """Return the size of the index table that still has to be rewritten without its later entries; 0 for none."""
        if not rewind or not rewind.trimmed or self.is_staged:
            return 0
        is_done = self._exchange and (self._exchange.staging[INDEX] / rewind.map.tables[-1].name).exists()
        return 0 if is_done else (rewind.directory / rewind.trimmed).stat().st_size

    def _estimate_rebuild(self, indexed: int) -> int:
        """Estimate the size of the missing part of the index from the node's present one."""
        directory = self._data_dirs[INDEX]
        reach = index_rewind.read_reach(directory)
        size = sum(status.st_size for status in _stat_files(directory.glob("*")))
        return size * min(reach, self._blueprint.position - indexed) // reach if reach else 0

    def _measure_disk(self, part: str, needed: int, kept_paths: t.Container[str]) -> DiskUse:
        """Describe the disk of the log or the index: its free space, and what old and abandoned files would release."""
        directory = self._data_dirs[part]
        old_files, abandoned = list(directory.glob("*")), 0
        if self._exchange:
            old_files += self._exchange.aside[part].glob("*")  # what an interrupted deletion has left
        else:
            for other in exchange.find_all(self._data_dirs):
                if not (other.is_sealed and other.has_begun):
                    abandoned += _sum_freed(other.staging[part].glob("*"))
                elif not other.has_arrived:  # that exchange is finished first, and keeps the files that it sets aside
                    old_files = list(other.staging[part].glob("*"))
        known = [path for path in old_files if data_directory.is_known_file(path.name)]
        old = _sum_freed(path for path in known if str(path) not in kept_paths)
        device, free = LOCAL.measure_space(directory)
        return DiskUse(path=str(directory), device=device, free=free, needed=needed, old=old, abandoned=abandoned)

    def _list_missing(self, delta: file_reuse.Delta) -> dict[str, Piece]:
        """List the files that the node needs and that are not staged yet."""
        return {key: piece for key, piece in delta.pieces.items() if not self._is_file_staged(key, piece)}

    def _is_file_staged(self, key: str, piece: Piece) -> bool:
        """Tell whether the staging directory has a file of this name that looks like the wanted one."""
        path = _locate(self._exchange.staging, key) if self._exchange else None
        if not (path and path.exists()):
            return False
        # All copies of a backup have the same files, but the samples of this copy may be corrupt.
        if self._blueprint.is_whole_backup:
            return path.stat().st_size == piece.size
        there = sample(path, piece.used)
        return there.likeness == piece.likeness and (piece.is_final or there.tail == piece.tail)

    def stage(self, history: str, *, only_kept: bool = False, discards_index: bool = False) -> Staged:
        """Stage what this host can, and seal the exchange if that is all. ``history``: the name of the restore.

        ``only_kept``: the other files do not fit yet. Their sources are verified, and nothing is copied.
        ``discards_index``: permits DELETING the old index after the exchange.
        """
        self._exchange = self._find_exchange()  # again, under the lock
        is_staged = self.is_staged
        found = self._exchange = self._exchange or exchange.begin(self._data_dirs, self._blueprint.name)
        result = Staged(staging={part: str(path) for part, path in found.staging.items()}, missing=[], corrupt=[])
        if is_staged:
            found.record(found.journal._replace(history=history, discards_index=discards_index))
            return result
        with found.open() as staging:
            LOCAL.remove_notes(staging[DB], [data_files.WRITER])
            if _is_stale(found):
                found.remove_links()
            if found.journal.purpose != self._blueprint.name:  # the draft's last chunk has the right name and size
                for key in (FileKey.parse(key) for key, piece in self._blueprint.pieces.items() if not piece.is_final):
                    LOCAL.remove_notes(staging[key.part], [key.name])
                for directory in staging.values():
                    atomic.sync(directory)
            found.record(exchange.Journal(self._blueprint.name, history=history))
            delta, coming = self._link_kept_files(staging)
            missing = self._list_missing(delta)
            if not only_kept:
                self._require_space_for_copies(missing)
            if self._is_local:
                result["corrupt"] = self._copy_or_verify(missing, None if only_kept else staging)
            result["missing"] = list(self._list_missing(delta))
            if not (result["missing"] or self._blueprint.is_draft):
                journal = exchange.Journal(self._blueprint.name, coming, history=history, discards_index=discards_index)
                self._seal(found, staging, delta, journal)
        return result

    def discard_old(self) -> None:
        """Delete the data of a stopped node to make room. The staged links keep the files that it still needs."""
        found = self._exchange
        if found is None:
            raise ServiceError(
                "the staged files are gone", where=str(self._data_dirs[DB]), hint="Run the playbook again"
            )
        if found.is_sealed:
            return
        move_aside.clear(found.data_dirs, found.aside[DB].name, lambda _part, _name: False, LOCAL)
        delete_old(found, DB, INDEX)

    def _link_kept_files(self, staging: DataDirectories) -> tuple[file_reuse.Delta, list[str]]:
        """Hard-link the files that the node keeps, each after any check. Return the plan, and the keys of its index."""
        coming: list[str] = []
        # A merge can replace a table at any time. If that is not the reason, the index is damaged, and is rebuilt.
        for keeps_index in (True, True, False):
            delta = self._compare(keeps_index=keeps_index)
            with contextlib.suppress(FormatError, FileNotFoundError, disk.Corrupt):  # the next attempt follows
                with disk.detect_damage(*self._data_dirs.values()):  # the paths in staging are not below these
                    coming = self._stage_index(delta.rewind, staging[INDEX]) if delta.rewind else []
                break
        alike = {key: delta.matches[key] for key in self._list_missing(delta) if key in delta.matches}
        unverified = _sum_used(it.own for it in alike.values() if it.needs_check)
        # The links are harmless, and the next run resumes with them, so Ctrl-C may end this step.
        with meter.step("verifying the files to keep", unverified, read_only=True):
            different, unlinked = [], []
            for key, match in alike.items():
                if match.needs_check and not file_checks.is_equal(match.own, delta.pieces[key]):
                    different.append(key)
                elif not _link(Path(match.own.path), _locate(staging, key)):
                    unlinked.append(key)
        explain_files("copies after all", different, "the node's own file is corrupt or has other content")
        explain_files("copies after all", unlinked, "the node's own file is gone, or cannot be hard-linked")
        return delta, coming

    def _stage_index(self, rewind: index_rewind.Rewind, target: Path) -> list[str]:
        """Stage the node's own index, cut back to the restored log, and return its keys. FormatError: it is corrupt."""
        db, kept = self._data_dirs[DB], rewind.list_kept()
        for name, path in kept.items():
            if not _link(path, target / name):
                self._require_space_or_drop_staged(self._data_dirs[INDEX], path.stat().st_size)
                if not self._copy(sample(path), target / name):
                    raise FormatError("is corrupt", where=str(path))
        newest = rewind.map.tables[-1].name
        if not (target / newest).exists():
            self._require_space_or_drop_staged(
                self._data_dirs[INDEX], (rewind.directory / rewind.trimmed).stat().st_size
            )
        index_rewind.write_rewound(rewind, target, db)
        return [f"{INDEX}/{name}" for name in (*kept, newest, data_directory.INDEX_MAP)]

    def _require_space_for_copies(self, missing: t.Mapping[str, Piece]) -> None:
        """Check the space again, now that it is known which kept files are corrupt."""
        devices = {part: LOCAL.measure_space(path).device for part, path in self._data_dirs.items()}
        for part, path in self._data_dirs.items():
            if needed := sum(_sum_sizes(missing, other) for other in devices if devices[other] == devices[part]):
                unwritten = _sum_unwritten(missing) if devices[part] == devices[DB] else 0
                self._require_space_or_drop_staged(path, count_beyond_reserve(needed, unwritten))

    def _require_space_or_drop_staged(self, directory: Path, needed: int) -> None:
        """Raise ServiceError if a disk lacks space. First DELETE the staged files, unless the old data have moved."""
        try:
            node_copy.require_space(directory, needed)
        except ServiceError as error:
            error.codes += (NO_SPACE,)
            if self._exchange and not self._exchange.has_begun:
                self._exchange.drop()
            raise

    def _copy_or_verify(self, pieces: t.Mapping[str, Piece], staging: DataDirectories | None) -> list[str]:
        """Copy pieces to the staging directories, or without these only verify them. Return the corrupt keys."""
        corrupt = []
        title = "copying" if staging else "verifying the backup"
        with meter.step(title, _sum_used(pieces.values()), read_only=not staging):
            for key, piece in pieces.items():
                if not (self._copy(piece, _locate(staging, key)) if staging else file_checks.is_intact(piece)):
                    _mark_backup_as_failed(key, piece)
                    corrupt.append(key)
        return corrupt

    def _copy(self, piece: Piece, target: Path) -> bool:
        """Copy a file of this host to a staging directory while verifying it, and return whether it was intact."""
        part = target.with_name(PART)
        LOCAL.remove_notes(target.parent, [PART, target.name])
        if not file_checks.copy(piece, part):
            return False
        gate.move(part, target)
        return True

    def _seal(
        self, found: exchange.Exchange, staging: DataDirectories, delta: file_reuse.Delta, journal: exchange.Journal
    ) -> None:
        """Complete the staged database and mark it as ready: delete stray files, set owners, write checkpoints."""
        db, blueprint = self._data_dirs[DB], self._blueprint
        coming = {*journal.coming, *delta.pieces}
        for part, directory in staging.items():
            stray = [name for name in os.listdir(directory) if str(FileKey(part, name)) not in coming]
            LOCAL.remove_notes(directory, sorted(set(stray) - {data_directory.JOURNAL}))
        for key in coming:
            piece = delta.pieces.get(key)
            exchange.hand_over(_locate(staging, key), db, piece.size if piece and piece.used < piece.size else 0)
        for name, value in blueprint.checkpoints.items():
            if name != data_files.WRITER:
                LOCAL.write(staging[DB] / name, checkpoints.encode(value), like=db)
                coming.add(f"{DB}/{name}")
        if not self._verify and _stage_known_corruption(self._data_dirs, staging):
            coming.add(f"{DB}/{data_directory.LAST_VERIFICATION}")
        contents.list_chunks(staging[DB], blueprint.position)  # raises an error for a gap
        for directory in staging.values():
            atomic.sync(directory)
        staying = exchange.list_staying_notes(db, blueprint.database)
        found.seal(journal._replace(coming=sorted(coming), staying=staying, shared=delta.shared), blueprint.position)


def delete_old(found: exchange.Exchange, *parts: str) -> None:
    """Delete the files that an exchange has set aside. Their directories stay, as the sign that it has begun."""
    with LOCAL.open_directories(found.aside) as aside:
        for part in parts:
            # The next epoch may have to outrank the old proposal.
            names = sorted(set(gate.survey(aside[part]).known) - {data_directory.PROPOSAL}, reverse=True)
            for name in (name for name in names if "/" not in name):
                gate.remove_file(aside[part] / name)
            atomic.sync(aside[part])


def _stage_known_corruption(data_dirs: DataDirectories, staging: DataDirectories) -> bool:
    """Copy the findings of verify_data about the kept files to the new database; return whether there are any."""
    db, faults, found = data_dirs[DB], {}, {}
    places = file_reuse.list_places(data_dirs)
    verified = last_verification.read(db).time
    for place in places[:1] if verified else places:  # a verification of the live data supersedes older ones
        for name, known in file_checks.list_findings(place).items():
            found[INDEX if name.startswith(INDEX) else DB, known.inode] = known
    for part, directory in staging.items() if found else ():
        for path in directory.iterdir():
            if fault := found.get((part, path.lstat().st_ino)):
                name = f"{part}/{path.name}".removeprefix(f"{DB}/")
                finding = fault.finding._replace(file=name)
                path_after = last_verification.tie_to_file(db, data_dirs[INDEX], finding).path
                faults[name] = fault._replace(finding=finding, path=path_after)
    if faults:
        last_verification.write(db, last_verification.Record(verified, faults), staging[DB])
    return bool(faults)


def _is_stale(found: exchange.Exchange) -> bool:
    """Tell whether files were staged so long ago, and never used, that the kept ones must be checked again."""
    journal = found.staging[DB] / data_directory.JOURNAL
    return not found.has_begun and journal.exists() and time.time() - journal.stat().st_mtime > FRESH_S


def _locate(data_dirs: DataDirectories, key: str) -> Path:
    """Return the path of a file such as db/writer.chk in the directories of a log and its index."""
    return FileKey.parse(key).locate(data_dirs)


def _link(source: Path, target: Path) -> bool:
    """Make a hard link; return False if the file is gone, or the file system has no links."""
    if target.exists() and source.exists() and target.samefile(source):
        return True
    LOCAL.remove_notes(target.parent, [target.name])
    try:
        os.link(source, target, follow_symlinks=False)
    except OSError:  # the file is copied instead
        return False
    return True


def _mark_backup_as_failed(key: str, piece: Piece) -> None:
    """Record a corrupt file in its backup, so that this is not chosen again. A node's log is left alone."""
    if piece.is_from_backup:
        node_copy.note_failure(Path(piece.path).parents[1], [key])


def _stat_files(paths: t.Iterable[Path]) -> t.Iterator[os.stat_result]:
    """Yield the status of each of these paths that is a file."""
    for path in filter(Path.is_file, paths):
        with contextlib.suppress(FileNotFoundError):  # a running node has replaced it
            yield path.lstat()


def _sum_freed(paths: t.Iterable[Path]) -> int:
    """Add up the space that deleting these files would free."""
    return sum(status.st_blocks * 512 for status in _stat_files(paths) if status.st_nlink == 1)


def _sum_used(pieces: t.Iterable[Piece]) -> int:
    """Add up the bytes that have to be read to copy these files."""
    return sum(piece.used for piece in pieces)


def _sum_unwritten(pieces: t.Mapping[str, Piece]) -> int:
    """Add up the empty space at the end of these files, which only an active chunk has."""
    return sum(piece.size - piece.used for piece in pieces.values())


def _sum_sizes(pieces: t.Mapping[str, Piece], part: str) -> int:
    """Add up the disk space that those files need which belong to the log (DB) or to the index (INDEX)."""
    return sum(piece.size for key, piece in pieces.items() if key.startswith(part))
