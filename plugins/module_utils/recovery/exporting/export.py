# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes a verified data directory from the repository, or from a backup or a log of this host, and changes neither.

No server can start on the directory before it is complete. The next run resumes an interrupted one.
"""

from __future__ import annotations

import typing as t
from pathlib import Path

from ...common import meter, server_traits
from ...common.dry_runs import read_only
from ...common.errors import ConfigError, CorruptionError
from ...common.space import format_byte_size
from ...database import disk, gate
from ...database.file_key import FileKey
from ...database.move_aside import DB, INDEX
from ...host.files import atomic, locations
from ..backup import catalog, mounts, node_copy, store
from ..restore.choice import losses
from ..restore.choice.sources import LogQuery
from ..restore.staging.blueprint import Blueprint
from ..restore.staging.pieces import NO_CRC, Piece
from ..restore.stored.stored_logs import LIST_BACKUPS
from ..restore.stored.stored_task import Access
from .destination import Destination, require_apart
from .export_source import Chooser, NeedsBackup
from .stored_copy import StoredCopy


class Backups(t.NamedTuple):
    """The ``directory`` of a cluster's backups on a host, and these as ``catalog.describe`` lists them."""

    directory: str
    listed: list[dict[str, t.Any]]


def run(query: LogQuery, access: Access | None, dest: str, owner: str = "", *, check: bool) -> list[str]:
    """Export the backup or the point of a query into a new or empty directory, and return the lines to print.

    ``owner``: USER or USER:GROUP; by default the owner of the node's data, or else of ``dest``.
    """
    if not (query.point or query.backup):
        raise ConfigError("expected backup_name, which can be latest, or restore_until", remedies=[LIST_BACKUPS])
    target = _check_destination(query, access, dest, owner)
    try:
        with store.leave_unmarked(is_dry_run=check):
            source = Chooser(query._replace(target=query.cluster), access, target, is_dry_run=check).find_source()
    except NeedsBackup as needed:
        return [str(needed)]
    if source.files.version and server_traits.traits(source.files.version).secondary_indexes:
        source.lines.append(losses.REBUILD_WARNING)
    if not target.is_begun:
        target.require_room(source.files.size, source.files.size, query.data)
    if not check:
        with target.open():
            if source.reader:
                StoredCopy(source.reader, target.path).update({})
            elif not _copy_local(source.files, target):
                _copy_local(source.files.without_index(), target)
                source.lines.append("Warning: the backup's index is corrupt, so the server will rebuild it")
            target.finish(source.files.checkpoints)
    outcome = (
        f"{target.path} {'would have' if check else 'has'} database {source.files.database[:8] or '(encrypted)'} up to "
        f"position {source.files.position}: {format_byte_size(source.files.size)}, owned by {target.describe_owner()}"
    )
    return [*source.lines, outcome]


def make_room(query: LogQuery, access: Access | None, dest: str, owner: str, size: int, *, check: bool) -> str:
    """Begin an export, and return its directory for a backup from elsewhere, which is deleted at the export's end."""
    target = _check_destination(query, access, dest, owner)
    if not target.is_begun:
        target.require_room(2 * size, size, query.data)  # the backup, and its copy
    if not check:
        with target.open():
            store.Store(str(target.work), query.cluster).create()
    return str(target.work)


@read_only
def list_backups(cluster: str, path: str) -> Backups:
    """List the backups in a directory of this host."""
    backups = store.Store(locations.expand(path), cluster)
    with store.leave_unmarked(is_dry_run=True):
        return Backups(str(backups.path), catalog.describe(backups))


def _check_destination(query: LogQuery, access: Access | None, dest: str, owner: str) -> Destination:
    """Return the directory of the export, or raise an error if it may not be used."""
    path = Path(locations.expand(dest))
    require_apart(path, "export_path", access.location if access else "", str(query.open_store().path))
    mounts.require_mounted(str(path))
    return Destination(path, owner, query.data)


def _copy_local(files: Blueprint, target: Destination) -> bool:
    """Copy and verify the chunks and the index of a log on this host. Return False at a corrupt index file."""
    directories = {DB: target.path, INDEX: target.path / INDEX}
    atomic.make_directory(directories[INDEX], 0o700)
    missing = {FileKey.parse(key).locate(directories): piece for key, piece in files.pieces.items()}
    for path in (target.path / name for name in gate.survey(target.path).known):
        piece = missing.get(path)
        if (
            piece
            and piece.is_final
            and not path.is_symlink()
            and disk.is_sound(path, disk.File(piece.size, piece.used, piece.crc32))
        ):
            del missing[path]
        else:
            gate.remove_file(path)
    node_copy.require_space(target.path, sum(piece.size for piece in missing.values()))
    with meter.step("copying the files", sum(piece.used for piece in missing.values())):
        for path, piece in missing.items():
            try:
                _copy_piece(piece, path, target)
            except CorruptionError:  # noqa: PERF203 -- a try costs nothing beside the copy
                if path.parent == directories[DB]:
                    raise
                return False  # the caller warns, and exports the log without its index
    return True


def _copy_piece(piece: Piece, path: Path, target: Destination) -> None:
    """Copy one file. If it is corrupt, mark its backup, so that the next run takes the repository's copy."""
    source = Path(piece.path)
    try:
        copied = disk.copy_file(source, path, piece.used, like=target.path, size=piece.size)
        if piece.crc32 not in (NO_CRC, copied.crc32):
            raise disk.Corrupt(source)
    except disk.Corrupt:
        if piece.is_from_backup:
            raise node_copy.report_damage(str(FileKey(source.parent.name, source.name)), source.parents[1]) from None
        raise
