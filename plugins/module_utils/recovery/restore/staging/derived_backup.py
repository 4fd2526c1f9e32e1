# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives an ordinary backup that ends at a cut, and removes such backups after their restore.

Left out, as measured: the donor's index, which a scavenge cleans even if it rewrites no chunk, and ``scavenging.db``,
with which the next scavenge would apply the deletions that were undone.
"""

from __future__ import annotations

import contextlib
import os
import stat
import typing as t
import zlib
from pathlib import Path

from ....common import data_files
from ....database import backup_manifest, checkpoints, disk
from ....database.file_key import FileKey
from ....database.move_aside import DB
from ...backup import node_copy, store
from ..choice.sources import BACKUP, Source
from . import blueprint
from .blueprint import Blueprint
from .pieces import Piece

if t.TYPE_CHECKING:
    from ..choice.candidates import Offer


def derive(backups: store.Store, new: backup_manifest.Backup, offer: Offer, sources: t.Iterable[Source]) -> bool:
    """Make a backup ``new`` whose log ends at the restore point, unless the store has it; return whether it was made.

    An earlier backup of that name is deleted and made again if it is marked as failed.
    """
    if existing := backups.find(new.name):
        is_removed = backups.noted(new.name, store.FAILED) and backups.remove(existing)
        if not is_removed:
            return False
    base, donor = blueprint.find_sources(offer, sources)
    with contextlib.ExitStack() as held:
        for source in (base, donor):
            if source and source.kind == BACKUP:
                held.enter_context(store.keep_in_use(source.directory.parent))
        backups.create()
        with backups.begun(new):
            _write_blueprint(
                blueprint.describe_cut(new, offer, [base, donor] if base else [donor], prefers_base=True), new, donor
            )
            node_copy.require_whole(new)
            backups.finish(new)
    return True


def remove_cuts(backups: store.Store, target: str, *, check: bool) -> list[str]:
    """Delete the backups that were derived for restores of the cluster ``target``, and return their names."""
    derived = [entry for entry in backups.all() if entry.cut_of]
    cuts = [entry for entry in derived if backup_manifest.BackupName.parse(entry.name).cut_for == target]
    return [entry.name for entry in cuts if check or backups.remove(entry)]


def _write_blueprint(wanted: Blueprint, new: backup_manifest.Backup, donor: Source) -> None:
    """Create the planned files in the directory of a new backup, and list them in its manifest."""
    new.version, new.epoch = wanted.version, wanted.checkpoints[checkpoints.EPOCH]
    if donor.kind != BACKUP:
        copies = (piece for piece in wanted.pieces.values() if not piece.is_from_backup)
        node_copy.require_space(new.path, sum(piece.size for piece in copies))
    for key, piece in wanted.pieces.items():
        if piece.is_from_backup:
            new.files[key] = _link_or_copy(FileKey.parse(key), piece, new.path)
        else:
            new.files[key] = _copy_chunk(piece, new.path / key)
    for name, position in wanted.checkpoints.items():
        new.files[str(FileKey(DB, name))] = _write_checkpoint(new.path / DB / name, position, donor)


def _link_or_copy(key: FileKey, piece: Piece, directory: Path) -> disk.File:
    """Put a whole file of another backup into the new one. It keeps its checksum, which the verification compares."""
    source, target = Path(piece.path), directory / str(key)
    file = disk.File(piece.size, piece.used, piece.crc32)
    try:
        os.link(source, target)
    except OSError:  # the file system has no links, or no more of them
        node_copy.require_space(directory, piece.used)
        try:
            copied = disk.copy_file(source, target, piece.used)
        except disk.Corrupt:
            node_copy.note_failure(source.parents[1], [str(key)])
            raise
        if copied != file:
            raise node_copy.report_damage(str(key), source.parents[1]) from None
    return file


def _copy_chunk(piece: Piece, target: Path) -> disk.File:
    """Copy a chunk into the new backup. The one with the cut is filled up with zeros, so that a node can write on."""
    file = disk.copy_file(Path(piece.path), target, piece.used)
    if piece.used < piece.size:
        target.chmod(stat.S_IMODE(target.stat().st_mode) | stat.S_IWUSR)  # a complete chunk is read-only
        with open(target, "r+b") as stream:
            stream.truncate(piece.size)
            os.fsync(stream.fileno())
    return file._replace(size=piece.size)


def _write_checkpoint(target: Path, position: int, donor: Source) -> disk.File:
    """Write a checkpoint of the new backup with the same owner as the source's, so that a trial node can read it."""
    content = checkpoints.encode(position)
    disk.copy_file(donor.directory / data_files.WRITER, target, 0)
    with open(target, "r+b") as stream:
        stream.write(content)
        stream.flush()
        os.fsync(stream.fileno())
    return disk.File(len(content), len(content), zlib.crc32(content))
