# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the files that a node must have after a restore, and where one host can read them.

A blueprint is made from a backup, or from a log that is cut at a point. Making one copies nothing. For a cut, an offer
names the donor, whose log goes beyond the point, and perhaps a base: a backup that ends before it.
"""

from __future__ import annotations

import base64
import contextlib
import json
import typing as t
import zlib
from dataclasses import dataclass, field, replace

from ....common import data_files
from ....common.errors import EventStoreError, FormatError, ServiceError
from ....database import (
    backup_manifest,
    chunk_files,
    data_directory,
    disk,
    history_marker,
    index_rewind,
    old_index,
    scavenge_safety,
)
from ....database.checkpoints import CHASER, EPOCH, TRUNCATE, read_checkpoint
from ....database.chunk_files import Chunk
from ....database.data_directory import PROPOSAL
from ....database.file_key import FileKey
from ....database.log.points import format_second
from ....database.log.reader import Log
from ....database.move_aside import DB, INDEX
from ...backup import keys, node_copy, source_node, store
from ..choice.candidates import describe_kept
from ..choice.source_choice import REFUSED
from ..choice.sources import BACKUP, LogQuery, Source, list_sources
from . import file_checks
from .pieces import Piece, cut_chunk, sample

if t.TYPE_CHECKING:
    from ..choice.candidates import CutFacts, Offer


class CutSources(t.NamedTuple):
    """The ``donor`` has a log that goes beyond a cut. The optional ``base`` is a backup that ends before it."""

    base: Source | None
    donor: Source


class StoredParts(t.TypedDict):
    """Where in the repository the files of a blueprint are: in a ``backup``, and in the segments that follow it."""

    backup: str
    segments: list[list[t.Any]]  # the fields of each Segment, in the order of the log
    chunk_size: int  # 0 without segments
    as_of: str  # the time at which a versioned bucket is read; empty for the present


@dataclass
class Blueprint:
    """The target state. ``pieces`` are copied or kept, ``checkpoints`` are written.

    ``kept`` describes a cut or an import, so that a node can keep its own index. It is None for any other backup.
    ``indexed``: how far the index among the pieces goes.
    ``keys``: the master keys that the log needs. ``suspects``: chunks that a backup has recorded as corrupt.
    ``stored``: set if the pieces are in the repository, and not on a host. ``cut_of``: as in a backup's manifest.
    ``index_formats``: those of the tables among the pieces. In the repository they are not read, and count as old.

    A clone first stages a log of the repository as a draft (``is_draft``), which no node can start with, since it has
    the original's passwords. The blueprint with the new ones names that ``draft``, and takes over its final files.
    """

    name: str
    cluster: str
    version: str
    database: str
    checkpoints: dict[str, int]
    pieces: dict[str, Piece] = field(default_factory=dict)
    kept: CutFacts | None = None
    indexed: int = 0
    keys: dict[str, str] = field(default_factory=dict)
    suspects: list[str] = field(default_factory=list)
    stored: StoredParts | None = None
    is_draft: bool = False
    draft: str = ""
    cut_of: str = ""
    index_formats: list[int] = field(default_factory=lambda: [old_index.FIRST_FORMAT])

    @property
    def position(self) -> int:
        """The position at which the restored log ends."""
        return self.checkpoints[data_files.WRITER]

    @property
    def is_whole_backup(self) -> bool:
        """True unless the log is cut at a point."""
        return self.kept is None or backup_manifest.BackupName.parse(self.name).is_imported

    @property
    def size(self) -> int:
        """The bytes of data in all files, without the unused end of the last chunk."""
        return sum(piece.used for piece in self.pieces.values()) + 8 * len(self.checkpoints)

    def without_index(self) -> Blueprint:
        """Return a blueprint of the same log without index files, so that the node rebuilds its index."""
        return replace(
            self, pieces={key: it for key, it in self.pieces.items() if FileKey.parse(key).is_log}, indexed=0
        )

    def pack(self) -> str:
        """Return the blueprint as one compressed string: Ansible would inspect 60,000 values for templates."""
        return base64.b64encode(zlib.compress(json.dumps(vars(self)).encode())).decode()

    @classmethod
    def unpack(cls, text: str) -> Blueprint:
        """Return the blueprint from which ``pack`` has made this string."""
        found = cls(**json.loads(zlib.decompress(base64.b64decode(text))))
        found.pieces = {key: Piece(*piece) for key, piece in found.pieces.items()}
        return found


class Described(t.NamedTuple):
    """The packed ``blueprint``; empty if no source is usable. ``errors``: why sources were passed over."""

    blueprint: str
    errors: list[str]


def describe(query: LogQuery, offers: t.Sequence[Offer] = ()) -> Described:
    """List the files of the first usable offer, or without offers of the named backup.

    An unusable source does not raise an error, as another host may have a good one.
    """
    errors: list[str] = []
    for offer in [*offers] if offers else [None]:
        try:
            return Described(_describe_source(query, offer).pack(), errors)
        except (EventStoreError, OSError) as error:  # noqa: PERF203 -- a few sources
            errors.append(str(error))
    return Described("", errors)


def _describe_source(query: LogQuery, offer: Offer | None) -> Blueprint:
    backups = query.open_store()
    if offer is None:
        return describe_backup(source_node.require_backup(backups, query.backup))
    for name in {offer["name"], offer["base"]} - {""}:
        backups.find(name)  # which marks a backup whose list of files is corrupt
    new = plan_backup(offer, query.cluster, query.target, query.version)
    return describe_cut(new, offer, list_sources(backups, query.data, offer["name"]))


def describe_backup(backup: backup_manifest.Backup) -> Blueprint:
    """Return the blueprint of a whole backup; raise ServiceError if its log is incomplete or unreadable."""
    node_copy.require_whole(backup, needs_index=False)
    with node_copy.condemn_if_unreadable(backup):
        return _describe_backup_files(backup)


def _describe_backup_files(backup: backup_manifest.Backup) -> Blueprint:
    """Return the blueprint of a backup from its manifest; raise ServiceError if a checkpoint file is corrupt."""
    origin = backup.database or store.identify(backup.path, backup.position)
    found = Blueprint(backup.name, backup.cluster, backup.version, origin, {}, keys=keys.find_needed(backup))
    last_chunk = max(key for key in backup.files if chunk_files.CHUNK.search(key))
    for key, file in backup.files.items():
        if key.endswith(".chk") and file.size == 8:
            if not disk.is_sound(backup.path / key, file):
                raise node_copy.report_damage(key, backup.path)
            name = FileKey.parse(key).name
            found.checkpoints[name] = read_checkpoint(backup.path / DB, name) or 0
        elif FileKey.parse(key).is_log:
            found.pieces[key] = _describe_backup_file(backup, key, is_final=key != last_chunk)
    found.cut_of = backup.cut_of
    _add_index(found, backup)
    # Any other backup lacks an index only if its log is short, or if the node's own index was corrupt.
    if backup_manifest.BackupName.parse(backup.name).is_imported:
        with contextlib.suppress(FormatError):  # the copy reports a corrupt chunk
            log = Log(backup.path / DB)
            found.kept = describe_kept(log, backup.position) if log.epochs else None
    return _apply_recorded_corruption(found, [backup])


def describe_cut(
    new: backup_manifest.Backup, offer: Offer, sources: t.Iterable[Source], *, prefers_base: bool = False
) -> Blueprint:
    """Return the blueprint of an offer's log up to its cut. ``new``: what ``plan_backup`` gives for the offer.

    ``prefers_base``: take a chunk from the offer's earlier backup wherever that is safe, as it can be hard-linked.
    """
    base, donor = find_sources(offer, sources)
    cut, backups = new.position, {}
    for source in (base, donor):
        if source and source.kind == BACKUP:
            backups[source.directory] = backup_manifest.load(source.directory.parent)
    if donor.kind == BACKUP:
        version = backups[donor.directory].version
    else:
        mark = history_marker.read_mark(str(donor.directory))
        version = mark.version if mark else new.version
    checkpoints = _list_checkpoints(donor.log, cut, offer["proposal"])
    found = Blueprint(new.name, new.cluster, version, offer["kept"]["database"], checkpoints, kept=offer["kept"])
    found.cut_of = new.cut_of
    for chunk in _choose_chunks(base, donor, cut, prefers_base=prefers_base):
        key, backup = str(FileKey(DB, chunk.name)), backups.get(chunk.path.parent)
        piece = _describe_backup_file(backup, key) if backup else sample(chunk.path)._replace(is_final=True)
        is_active = chunk.path.parent == donor.directory and donor.log.is_active(chunk)
        if is_active or chunk.end > cut:
            piece = _describe_last_chunk(piece, chunk, cut, is_active=is_active)
        found.pieces[key] = piece
    earlier = backups[base.directory] if base else None
    if earlier and not (
        node_copy.has_failed(earlier) or old_index.is_misread(earlier.path / INDEX, earlier.version, version)
    ):
        _add_index(found, earlier)
    return _apply_recorded_corruption(found, backups.values())


def plan_backup(offer: Offer, cluster: str, target: str, version: str) -> backup_manifest.Backup:
    """Return the manifest, still without files, of the backup that ends at an offer's cut.

    ``cluster`` has written the log, and ``target`` is being restored. The name depends only on the content, so a run
    that follows an interrupted one finds the same backup.
    """
    end, time = offer["kept"]["end"], format_second(offer["time_before"]).replace("-", "").replace(":", "")
    return backup_manifest.Backup(
        cluster=cluster,
        node=backup_manifest.BackupName.of_cut(time, end, offer["epoch"], target).node,
        version=version,
        time=time,
        position=end,
        history=offer["history"],
        cut_of=offer["name"],
    )


def find_sources(offer: Offer, sources: t.Iterable[Source]) -> CutSources:
    """Return the logs that an offer names; raise ServiceError if they have changed and no longer give its cut."""
    by_name = {source.name: source for source in sources}
    donor, base = by_name.get(offer["name"]), by_name.get(offer["base"])
    if donor is None or (offer["base"] and base is None) or not _still_gives_cut(offer, base, donor):
        raise ServiceError(
            "a scavenge, an election or the removal of a backup has changed the logs since the cut was found",
            where=offer["name"],
            hint=f"{REFUSED}. Run the playbook again",
        )
    return CutSources(base, donor)


def _list_checkpoints(log: Log, cut: int, proposal: int) -> dict[str, int]:
    """Return the checkpoints of a log that ends at a cut, by file name. A negative ``proposal`` gives no such file."""
    epoch = log.find_epoch(cut)  # an older one would let a number be used twice
    positions = {
        CHASER: cut,
        EPOCH: epoch.position if epoch else -1,
        TRUNCATE: -1,
    }
    if proposal >= 0:
        positions = {PROPOSAL: proposal, **positions}
    return {**positions, data_files.WRITER: cut}


def _still_gives_cut(offer: Offer, base: Source | None, donor: Source) -> bool:
    """Tell whether the logs still reach the offer's cut, in the same epoch and with all events visible then."""
    cut = offer["kept"]["end"]
    epoch = donor.log.find_epoch(cut)
    is_same = epoch is not None and epoch.id == offer["epoch"] and cut <= donor.log.end
    return is_same and scavenge_safety.is_whole(base.log if base else None, donor.log, cut)


def _get_manifest_entry(backup: backup_manifest.Backup, name: str) -> disk.File:
    """Return the size and the CRC of a file from a backup's manifest; raise ServiceError if it is not listed."""
    if name not in backup.files:
        raise ServiceError(
            f"{backup_manifest.MANIFEST} does not list {name}", where=str(backup.path), hint="Use another backup"
        )
    return backup.files[name]


def _add_index(found: Blueprint, backup: backup_manifest.Backup) -> None:
    """Add the index files of a backup to a blueprint, if they are complete. If one is unreadable, mark the backup."""
    if str(FileKey(INDEX, data_directory.INDEX_MAP)) not in backup.files or not node_copy.has_whole_index(backup):
        return
    found.index_formats = old_index.read_formats(backup.path / INDEX)
    try:
        with disk.detect_damage(backup.path):
            found.pieces |= {
                key: _describe_backup_file(backup, key) for key in backup.files if FileKey.parse(key).is_index
            }
    except disk.Corrupt as error:  # the node rebuilds its index
        node_copy.note_failure(backup.path, [str(FileKey(INDEX, error.path.name))])
    else:
        found.indexed = index_rewind.read_reach(backup.path / INDEX)


def _apply_recorded_corruption(found: Blueprint, backups: t.Iterable[backup_manifest.Backup]) -> Blueprint:
    """Return the blueprint adjusted for files that were known to be corrupt when they were backed up.

    Such chunks become ``suspects``, as their checksums can be valid. Such an index is left out.
    """
    paths: set[str] = set()
    for backup in backups:
        paths.update(str(backup.path / key) for key in backup.corrupt)
    corrupt = [key for key, piece in found.pieces.items() if piece.path in paths]
    found.suspects = [key for key in corrupt if FileKey.parse(key).is_log]
    return found if corrupt == found.suspects else found.without_index()


def _choose_chunks(base: Source | None, donor: Source, cut: int, *, prefers_base: bool) -> list[Chunk]:
    """List the files of a cut: the donor's own, unless they lack events or are known to be corrupt."""
    corrupt = file_checks.list_known_corrupt(donor.directory)
    older = base.log if base and (prefers_base or corrupt or scavenge_safety.needs_base(donor.log, cut)) else None
    chunks = scavenge_safety.list_chunks(older, donor.log, cut)
    for chunk in chunks:
        if chunk.end <= cut and chunk.path.parent == donor.directory and chunk.name in corrupt:
            raise ServiceError("is corrupt, as its last verification has found", where=str(chunk.path))
    return chunks


def _describe_backup_file(backup: backup_manifest.Backup, key: str, *, is_final: bool = True) -> Piece:
    """Describe a file of a backup, with the CRC from its manifest. ``is_final``: False for the active chunk."""
    file = _get_manifest_entry(backup, key)
    is_final = is_final and file.used == file.size and not key.endswith(data_directory.INDEX_MAP)
    return sample(backup.path / key, file.used)._replace(crc32=file.crc32, is_final=is_final)


def _describe_last_chunk(whole: Piece, chunk: Chunk, cut: int, *, is_active: bool) -> Piece:
    """Describe the chunk with the cut as an active one; raise ServiceError if the ``whole`` file fails its checksum.

    It is verified now, because the cut removes that checksum.
    """
    if (whole.is_from_backup or not is_active) and not file_checks.is_intact(whole):
        if whole.is_from_backup:
            raise node_copy.report_damage(str(FileKey(DB, chunk.name)), chunk.path.parents[1])
        raise ServiceError("is corrupt: it does not match its checksum", where=str(chunk.path))
    return cut_chunk(chunk, cut)
