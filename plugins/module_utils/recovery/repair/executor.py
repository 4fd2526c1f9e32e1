# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out a repair on the node's host, as one ``Exchange``. No file of the node is changed or deleted."""

from __future__ import annotations

import contextlib
import itertools
import os
import typing as t
from pathlib import Path

from ...common import data_files
from ...common.errors import SEE_STATUS, Again, Remedy, ServiceError
from ...common.space import format_byte_size
from ...database import checkpoints, chunk_files, data_directory, disk, exchange, index_rewind, scavenge_note
from ...database.checkpoints import CHASER, EPOCH, TRUNCATE
from ...database.chunk_files import Chunk
from ...database.data_directory import DataDirectory
from ...database.disk import LOCAL
from ...database.file_key import FileKey
from ...database.findings import Kind, suppress_faults
from ...database.integrity import last_verification, scanner, tail
from ...database.integrity.structure import IndexFile, Survey, survey
from ...database.log.chunks import read_chunk
from ...database.log.reader import Log
from ...database.log.records import REDACTED, Record
from ...database.move_aside import DB, INDEX, DataDirectories
from ...host.files import atomic
from ..backup import node_copy
from ..restore.staging import pieces
from .planner import SCAVENGE_STATE, refuse
from .types import Plan, Safety, list_chunk_numbers

PURPOSE = "repair"


class _RecordPair(t.NamedTuple):
    """A record of a replacement chunk, and the node's ``old`` one at that position; None if the node has erased it."""

    old: Record | None
    new: Record


def resume(data_dirs: DataDirectories, *, check: bool = False) -> bool:
    """Finish a repair that was interrupted between its renames, and tell whether there was one.

    Other staged files are then deleted. Raise ServiceError for an interrupted restore. ``check``: change nothing.
    """
    begun = [found for found in exchange.find_all(data_dirs) if found.has_begun]
    unfinished = [found for found in begun if found.is_sealed]
    # A finished exchange can have lost its journal already.
    harmless = (PURPOSE, "") if (data_dirs[DB] / data_files.WRITER).exists() else (PURPOSE,)
    if any(found.journal.purpose not in harmless and not found.has_arrived for found in begun):
        raise ServiceError("a restore of this node was interrupted", hint="Finish it first", remedies=[SEE_STATUS])
    if begun and not check:
        exchange.settle(data_dirs)
    return bool(unfinished)


def require_space(data_dirs: DataDirectories, plan: Plan) -> None:
    """Raise ServiceError unless the new files fit beside the old ones, with room for the node's next chunks."""
    needed = {LOCAL.measure_space(data_dirs[DB]).device: node_copy.RESERVE_BYTES}
    for part, directory in data_dirs.items():
        device, free = LOCAL.measure_space(directory)
        needed[device] = needed.get(device, 0) + sum(it.size for it in plan.transfers if it.key.part == part)
        if free < needed[device] and (plan.transfers or plan.cut is not None):
            text = f"the repair needs {format_byte_size(needed[device])}, and {format_byte_size(free)} are free"
            raise ServiceError(text, where=str(directory), hint="No file was replaced. Add space")


def check_staged(staged: exchange.Exchange, plan: Plan, host: str) -> None:
    """Verify the files that have arrived, while the node still runs. If one is unfit, delete all staged files.

    A file is unfit if it is corrupt, or has events that were erased on this node. That raises ServiceError.
    """
    try:
        with staged.open() as staging:
            _verify_transfers(staged, staging, plan)
            for file in plan.replaced:
                if file.name in plan.unproven and file.is_rewritten and _would_revive_events(staged, staging, file):
                    raise refuse(host, f"the other copy of {file.name} has events that were erased on this node")
    except (OSError, ServiceError):
        with contextlib.suppress(OSError):  # the first error says more, and the next run removes the files
            staged.drop()
        raise


def _verify_transfers(staged: exchange.Exchange, staging: DataDirectories, plan: Plan) -> None:
    """Read each transferred file from the node's disk and give it to the node; raise ServiceError if one is wrong."""
    for transfer in plan.transfers:
        part, name = transfer.key
        file: Chunk | IndexFile
        if part == DB:
            file = scanner.verify_chunk(staging[DB], chunk_files.describe(staging[DB] / name))
        else:
            file = scanner.verify_index_file(staging[INDEX], IndexFile(name, size=transfer.size))
        if file.fault and file.fault.kind is Kind.UNREADABLE:
            raise report_disk_error(staged.data_dirs[part], f"the new copy of {name} {file.fault.text}")
        if file.fault or file.digest != transfer.digest:
            raise _report_outdated_plan(f"the copy of {transfer.path} from {transfer.host} did not arrive intact")
        exchange.hand_over(staging[part] / name, staged.data_dirs[DB])


def report_disk_error(where: object, text: str) -> ServiceError:
    """Return the error for a disk of the node under repair that is full or fails."""
    hint = "The copies on the other hosts and the backups are not at fault. Check this disk and its free space"
    return ServiceError(text, where=str(where), hint=hint, remedies=[Remedy("To finish the repair", Again())])


def _pair_records(staged: exchange.Exchange, staging: DataDirectories, file: Chunk) -> t.Iterator[_RecordPair]:
    """Yield each record of the staged replacement for a chunk with the node's own, as far as that can be read."""
    own = tail.read_records(staged.data_dirs[DB], file)
    current, reached = next(own, None), 0
    copies = (chunk_files.describe(staging[DB] / name) for name in DataDirectory(staging[DB]).list_newest().values())
    overlapping = (copy for copy in copies if copy.first <= file.last and file.first <= copy.last)
    for new in itertools.chain.from_iterable(tail.read_records(staging[DB], it, file.start) for it in overlapping):
        while current and current.position < new.position:
            reached += current.length
            current = next(own, None)
        if new.position >= file.end or (current is None and reached != file.used):
            return
        yield _RecordPair(current if current and current.position == new.position else None, new)


def _would_revive_events(staged: exchange.Exchange, staging: DataDirectories, file: Chunk) -> bool:
    """Tell whether the staged replacement for a chunk has an event that this node has scavenged or redacted."""
    return any(not old or old.flags & ~new.flags & REDACTED for old, new in _pair_records(staged, staging, file))


def _has_indexed_corrupt_event(staged: exchange.Exchange, staging: DataDirectories, file: Chunk) -> bool:
    """Tell whether the node has replicated, and so indexed, an event with a corrupt stream name or number."""
    if file.fault:  # it was damaged on this disk, after the node had indexed it
        return False
    pairs = _pair_records(staged, staging, file)
    return any(old and (old.stream, old.number) != (new.stream, new.number) for old, new in pairs)


def apply(staged: exchange.Exchange, plan: Plan, *, has_archive: bool) -> None:
    """Stage the cut, the index and the checkpoints of a plan, and exchange all staged files for the stopped node's.

    The originals move to ``staged.aside``. Raise ServiceError if the node runs, or has changed since the plan.
    """
    db, index = staged.data_dirs[DB], staged.data_dirs[INDEX]
    LOCAL.require_unused(db)
    found = survey(db, index, has_archive=has_archive)
    _require_unchanged(found, plan)
    # Older versions of a chunk go too: the server would delete an intact file beside a higher version (measured).
    numbers = list_chunk_numbers(plan.replaced)
    leaving = {*plan.leaving, *_list_chunk_keys(db, numbers.__contains__)}
    end = _choose_log_end(found, plan)
    with staged.open() as staging:
        has_wrong_index = any(_has_indexed_corrupt_event(staged, staging, file) for file in plan.replaced)
        if plan.cut is not None:
            leaving |= _stage_cut(found, plan, staging, end)
        if has_wrong_index:
            leaving.add(exchange.STREAM_FILTER)
        if plan.rebuilds_index or has_wrong_index or not _stage_rewound_index(found, staging, end, leaving):
            leaving |= {FileKey(INDEX, name) for name in os.listdir(index) if data_directory.INDEX_FILE.fullmatch(name)}
        for name, position in _list_checkpoint_resets(found, end).items():
            LOCAL.write(staging[DB] / name, checkpoints.encode(position), like=db)
        _stage_findings(db, plan, staging)
        for directory in staging.values():  # before the seal, which promises that all files are there
            atomic.sync(directory)
        coming = {transfer.key for transfer in plan.transfers}
        for part, directory in staging.items():
            coming.update(FileKey(part, name) for name in os.listdir(directory))
    coming.discard(FileKey(DB, data_directory.JOURNAL))
    staged.seal(exchange.Journal(PURPOSE, sorted(map(str, coming)), sorted(map(str, leaving))), end)
    with contextlib.nullcontext() if plan.unproven else scavenge_note.keep_note(db):
        staged.finish()


def _stage_findings(db: Path, plan: Plan, staging: DataDirectories) -> None:
    """Stage the result of the last verification without the repaired files, so that no kill leaves it outdated."""
    stored = last_verification.read(db)
    if stored.faults or plan.repaired:
        faults = {name: fault for name, fault in stored.faults.items() if name not in plan.fixed}
        last_verification.write(
            db, stored._replace(faults=faults, repaired=[*stored.repaired, *plan.repaired]), staging[DB]
        )


def _require_unchanged(found: Survey, plan: Plan) -> None:
    """Raise ServiceError if a chunk to replace, or the end of the log, is no longer what the plan was made for."""
    present = {(file.name, file.size, file.md5) for file in found.chunks}
    for file in plan.replaced:
        if (file.name, file.size, file.md5) not in present:
            raise _report_outdated_plan(f"{file.name} has changed since the repair was planned, perhaps by a scavenge")
    if plan.cut is None:
        has_changed = found.tail.end < found.tail.written
    else:
        has_changed = plan.safety != Safety.QUORUM and (found.tail.written > plan.written or found.tail.end < plan.cut)
    if has_changed:
        raise _report_outdated_plan("the end of the log has changed since the repair was planned")


def _report_outdated_plan(text: str) -> ServiceError:
    """Return the error that ends a repair before any file is replaced, and asks the operator to plan it again."""
    return ServiceError(text, hint="No file was replaced", remedies=[Remedy("To plan it again", Again())])


def _list_chunk_keys(db: Path, is_wanted: t.Callable[[int], bool]) -> set[FileKey]:
    """List the node's chunk files, in all versions, for whose number ``is_wanted`` is true."""
    return {
        FileKey(DB, name)
        for name in os.listdir(db)
        if chunk_files.CHUNK.fullmatch(name) and is_wanted(chunk_files.parse_number(name))
    }


def _choose_log_end(found: Survey, plan: Plan) -> int:
    """Return the position at which the repaired log ends: its last complete write, or an earlier planned cut.

    A cut at the start of a chunk moves back to the end of the last complete write before that chunk.
    """
    if plan.cut is None or plan.cut >= found.tail.end:
        return found.tail.end
    for file in filter(None, [*found.chunks, found.active]):
        if file.start == plan.cut:
            return tail.find_cut_before(found.db, found.chunks, file)
    return plan.cut


def _stage_cut(found: Survey, plan: Plan, staging: DataDirectories, end: int) -> set[FileKey]:
    """Stage the chunk in which the log is to end, and return the files that the cut moves aside.

    These are that chunk and all later ones, and after a loss of events also the server's state that refers to them.
    """
    files = list(filter(None, [*found.chunks, found.active]))
    kept = max((file.last for file in files if 0 < file.end <= end), default=-1)
    for file in files:
        if file.start < end < file.end:
            is_replaced = file.first in list_chunk_numbers(plan.replaced)
            _stage_last_chunk(found.db, file, staging[DB] / file.name, end, has_replacement=is_replaced)
    leaving = _list_chunk_keys(found.db, lambda number: number > kept)
    if plan.safety == Safety.CONFIRMED:  # other events will get these positions
        leaving |= {SCAVENGE_STATE, exchange.STREAM_FILTER}
        leaving |= {FileKey(DB, path.name) for path in found.db.glob("kurrent.ddb*")}
    return leaving


def _stage_last_chunk(db: Path, file: Chunk, target: Path, end: int, *, has_replacement: bool) -> None:
    """Stage a chunk with zeros from position ``end`` on, as a restore does. The node's own file is not changed."""
    if has_replacement:  # the peer may have scavenged its copy, or merged it into a file of another name
        can_be_cut = target.exists() and not chunk_files.describe(target).is_scavenged
    else:
        can_be_cut = not scanner.verify_chunk(db, file).fault
    if file.is_scavenged or not can_be_cut:
        raise _report_outdated_plan(f"the log cannot be cut inside {file.name}")
    source = target if has_replacement else db / file.name
    try:
        with disk.detect_damage(source):
            piece = pieces.cut_chunk(read_chunk(source), end)
        if not has_replacement:
            disk.copy_file(source, target, piece.used, like=db)
    except disk.Corrupt as error:  # a new plan cuts before a sector that has failed since this one
        raise _report_outdated_plan(f"{file.name} is corrupt: {error.reason}") from None
    os.truncate(target, piece.used)
    exchange.hand_over(target, db, piece.size)


def _stage_rewound_index(found: Survey, staging: DataDirectories, end: int, leaving: set[FileKey]) -> bool:
    """Stage an index without the events from ``end`` on, and add the tables that it drops to ``leaving``.

    Return False if the index cannot be rewound, so that the node has to rebuild it.
    """
    if index_rewind.read_reach(found.index) < max(end, 1):
        return True
    rewind = _plan_rewind(found, end)
    if not rewind:
        return False
    index_rewind.write_rewound(rewind, staging[INDEX], found.db)
    exchange.hand_over(staging[INDEX] / rewind.map.tables[-1].name, found.db)
    leaving |= {FileKey(INDEX, file.name) for file in found.index_files if file.name not in rewind.list_kept()}
    return True


def _plan_rewind(found: Survey, end: int) -> index_rewind.Rewind | None:
    """Plan how to rewind the node's index to position ``end``; None if it is corrupt or must be rebuilt.

    All that the rewind needs is read here, so that a corrupt file means a rebuild and a failed write does not.
    """
    with suppress_faults():  # the node then rebuilds its index
        rewind = index_rewind.plan_rewind(found.index, index_rewind.read_map(found.index), Log(found.db), end)
        if rewind and rewind.trimmed:
            rewind.uncommitted()  # it reads the log, and keeps the result
            table = IndexFile(rewind.trimmed, size=(found.index / rewind.trimmed).stat().st_size)
            return None if scanner.verify_index_file(found.index, table).fault else rewind
    return None


def _list_checkpoint_resets(found: Survey, end: int) -> dict[str, int]:
    """Return new values for the checkpoints that are corrupt or point beyond the log's new ``end``, by file name."""
    present = DataDirectory(found.db).read_checkpoints().positions
    resets = {}
    if CHASER in found.tail.faults or present.get(CHASER, 0) > end:
        resets[CHASER] = end
    if EPOCH in found.tail.faults or present.get(EPOCH, 0) >= end:
        resets[EPOCH] = -1  # the server searches for the last epoch
    if TRUNCATE in found.tail.faults or present.get(TRUNCATE, 0) > end:
        resets[TRUNCATE] = -1  # it truncates nothing
    return resets
