# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the node under repair, and on each host the files that could replace its corrupt ones. Changes nothing."""

from __future__ import annotations

import collections
import contextlib
import itertools
import time
import typing as t
from pathlib import Path

from ...common import data_files, meter
from ...common.errors import EventStoreError, FormatError
from ...database import chunk_files, data_directory, history_marker
from ...database.chunk_files import GUID, UNKNOWN, Chunk
from ...database.data_directory import DataDirectory
from ...database.disk import LOCAL
from ...database.findings import Kind, suppress_faults
from ...database.identity import HEADER_BYTES
from ...database.integrity import background, last_verification, scanner, tail
from ...database.integrity.checksums import Md5Check
from ...database.integrity.structure import IndexFile, Survey, survey
from ...database.integrity.verifying_read import read_blocks
from ...database.lineage import UNKNOWN_HISTORY
from ...database.log.chunks import open_chunk, read_chunk
from ...database.log.points import format_time
from ...database.log.records import DATA, Record
from ...database.move_aside import DB, INDEX, DataDirectories
from ..backup import store
from . import donors
from .types import Copy, list_chunk_numbers

# Once a corrupt file is known, the repair does not wait for hours of reading. verify_data checks the rest.
SCAN_S = 30.0


def describe(host: str, name: str, data_dirs: DataDirectories, *, has_archive: bool | None = None) -> Copy:
    """Describe the database of a node from the names, headers and footers of its files. No checksum is verified."""
    db, index = data_dirs[DB], data_dirs[INDEX]
    files = survey(db, index, has_archive=has_archive)
    copy = Copy(host, name, files, history=history_marker.read_history(db, if_unmarked=UNKNOWN_HISTORY).stored)
    with contextlib.suppress(EventStoreError):  # the first chunk can be unreadable
        found = data_directory.find(str(db))
        copy.database = found.identity if found else ""
    traces = (db / data_directory.LAST_SCAVENGE, index / "scavenging")
    copy.was_scavenged = any(file.is_rewritten for file in files.chunks) or any(map(_may_exist, traces))
    copy.runs = bool(LOCAL.name_writers(db))
    stored = last_verification.read(db)
    copy.reported, copy.repaired = stored.findings, stored.repaired
    return copy


def _may_exist(path: Path) -> bool:
    """Tell whether a path exists, or the disk cannot say."""
    with suppress_faults():  # unreadable is not absent
        return path.exists()
    return True


def examine(own: Copy, suspects: t.Iterable[str] = (), *, is_urgent: bool = False) -> bool:
    """Verify the checksums of the node under repair, and add the results to ``own``. Return whether all were read.

    The ``suspects`` are read first. Reading ends after SCAN_S if a corrupt file was found, or with ``is_urgent``: a
    node is waiting, for its start or for its own repair.
    """
    files, deadline = own.files, time.monotonic() + SCAN_S
    first = {*suspects, *(name.removeprefix(f"{INDEX}/") for name in own.reported)}
    is_urgent = is_urgent or bool(own.reported)
    is_whole = scanner.scan(files, first, lambda has_fault: (has_fault or is_urgent) and time.monotonic() >= deadline)
    # Only other nodes can show a difference, so it stays reported although this scan has not found it again.
    differences = [name for name, fault in last_verification.read(files.db).faults.items() if fault.is_difference]
    confirmed = {*files.faults, *differences}
    own.reported = {name: finding for name, finding in own.reported.items() if name in confirmed}
    active = files.active
    if active and not active.fault and not active.is_encrypted:
        own.active_bytes = max(0, files.tail.end - active.start)
        with contextlib.suppress(OSError):  # the digest stays unknown, and is not compared
            own.active_digest = scanner.digest_records(files.db / active.name, own.active_bytes)
        if data_files.WRITER in files.tail.faults:  # then only the chunk itself tells how far the log went
            files.tail = files.tail._replace(written=max(files.tail.written, _find_end_of_data(files.db, active)))
    if files.tail.end < files.tail.written:
        own.loss = _describe_loss(files)
    return is_whole


def store_findings(own: Copy, reread: t.Container[str]) -> None:
    """Add the corrupt files to the node's stored verification, as finding them again can take hours.

    Earlier findings about the files ``reread`` are removed if these have now proved intact.
    """
    db, index = own.files.db, own.files.index
    stored = last_verification.read(db)
    faults = {name: fault for name, fault in stored.faults.items() if name in own.reported or name not in reread}
    for name, finding in own.files.faults.items():
        if finding.kind in (Kind.WRONG_CHECKSUM, Kind.UNREADABLE):
            faults[name] = last_verification.tie_to_file(db, index, finding)
    if faults != stored.faults:
        with contextlib.suppress(OSError):  # the plan says how much space is missing
            last_verification.write(db, stored._replace(faults=faults))


def _find_end_of_data(db: Path, active: Chunk) -> int:
    """Return the log position after the active chunk's last byte that is not zero; its end if it is unreadable."""
    end = position = active.start
    with suppress_faults():  # the whole chunk then counts as written
        for block in read_blocks(db / active.name, HEADER_BYTES, HEADER_BYTES + active.chunk_size):
            used = len(block.rstrip(b"\0"))
            if used:
                end = position + used
            position += len(block)
        return end
    return active.end


def _describe_loss(files: Survey) -> str:
    """Say in words what a cut of the torn end of a log discards: bytes, time, and any readable events."""
    end, written = files.tail.end, files.tail.written
    text = f"the last {written - end} bytes of the log, from position {end}"
    kept_time = 0
    dropped: collections.Counter[bytes] = collections.Counter()
    for file in (*files.chunks[-1:], *filter(None, [files.active])):
        if file.end < end:
            continue
        for found in _read_from_both_ends(files.db, file, written):
            if found.position < end:
                kept_time = found.time
            elif found.flags & DATA:
                dropped[found.stream] += 1
    text += f", written after {format_time(kept_time)}" if kept_time else ""
    if dropped:
        stream = dropped.most_common(1)[0][0].decode(errors="replace")
        text += f", with {sum(dropped.values())} readable events of stream {stream!r}"
    return f"{text} and {len(dropped) - 1} more" if len(dropped) > 1 else text


def _read_from_both_ends(db: Path, file: Chunk, written: int) -> t.Iterator[Record]:
    """Yield a damaged chunk's readable records: forwards from its start, and then backwards from ``written``."""
    reached = file.start
    for found in tail.read_records(db, file):
        reached = found.end
        yield found
    if reached < written < file.end:
        # The walk ends at the corruption.
        with contextlib.suppress(FormatError, OSError), open_chunk(read_chunk(db / file.name), written) as reader:
            yield from itertools.takewhile(lambda found: found.position >= reached, reader.walk_back(reader.used))


def offer_node(peer: Copy, own: Copy, *, compares: bool) -> Copy:
    """Verify a peer's copies of the node's corrupt files, and return the peer as a possible source for the repair.

    ``compares``: also verify its copies of all intact files that the node has read, to compare their contents.
    """
    files = peer.files
    _verify_chunks(peer, own, _list_needed_chunks(peer, own, compares=compares))
    tables = [file for file in own.files.index_files if file.fault or (compares and file.is_filter)]
    for number, file in enumerate(files.index_files):
        if any(donors.is_same_index_file(table, file) for table in tables):
            files.index_files[number] = scanner.verify_index_file(files.index, file)
    peer.active_digest = _digest_active_chunk(files, own)
    return peer


def _list_needed_chunks(peer: Copy, own: Copy, *, compares: bool) -> set[int]:
    """List the numbers of the peer's chunks that the node may copy, compare with its own, or replicate after a cut."""
    numbers: set[int] = set()
    for file in own.files.chunks:
        if file.fault:
            first, last = donors.find_common_range(own, peer, file)
            numbers.update(range(first, last + 1))
        elif compares and donors.is_comparable(file):
            numbers.update(range(file.first, file.last + 1))
    end, written = own.files.tail.end, own.files.tail.written
    if end < written:
        numbers.update(file.first for file in peer.files.chunks if file.end > end and file.start < written)
    return numbers


def _digest_active_chunk(files: Survey, own: Copy) -> int:
    """Return the digest of a peer's records in the range of the node's active chunk; UNKNOWN without one."""
    active = own.files.active
    if active and own.active_bytes and files.tail.end >= active.start + own.active_bytes:
        for chunk in filter(None, [*files.chunks, files.active]):
            if chunk.first == active.first and not (chunk.is_rewritten or chunk.is_encrypted or chunk.fault):
                with suppress_faults():  # an unreadable chunk gives no digest
                    return scanner.digest_records(files.db / chunk.name, own.active_bytes)
    return UNKNOWN


def _verify_chunks(peer: Copy, own: Copy, numbers: t.AbstractSet[int]) -> None:
    """Verify a copy's chunks with these numbers, and record in ``peer`` the results and which ones are ``proven``."""
    files = peer.files
    chosen = {at: file for at, file in enumerate(files.chunks) if numbers & set(range(file.first, file.last + 1))}
    corrupt = {file.first: file for file in own.files.chunks if file.fault}
    read = background.Reader().read
    with meter.step(f"verifying {peer.label}", sum(file.size for file in chosen.values()), read_only=True):
        for at, file in chosen.items():
            files.chunks[at] = verified = scanner.verify_chunk(files.db, file, read)
            if (
                file.first in corrupt
                and donors.is_verified(verified)
                and _is_original_of(files.db, file, corrupt[file.first])
            ):
                peer.proven.append(file.name)


def _is_original_of(db: Path, file: Chunk, corrupt: Chunk) -> bool:
    """Tell whether an intact chunk has exactly the content that the corrupt one had before the damage.

    It has if its MD5, computed with the corrupt chunk's GUID, is the one in the corrupt chunk's footer.
    """
    if donors.is_same_checksum(file.md5, corrupt.md5):
        return True
    if file.size != corrupt.size or file.guid == corrupt.guid:
        return False
    check = Md5Check(file.size)
    for number, block in enumerate(read_blocks(db / file.name, 0, file.size)):
        check.add(block if number else block[: GUID.start] + bytes.fromhex(corrupt.guid) + block[GUID.stop :])
    return donors.is_same_checksum(check.computed.hex(), corrupt.md5)


def offer_backups(host: str, backups: store.Store, own: Copy) -> t.Iterator[Copy]:
    """Yield this host's backups that have copies of the corrupt files, verified, and the newest first.

    A backup whose files are hard links to those of a newer one is left out.
    """
    numbers = list_chunk_numbers(file for file in own.files.chunks if file.fault)
    tables = [file.name for file in own.files.index_files if file.fault and file.name != data_directory.INDEX_MAP]
    if not numbers and not tables:
        return
    seen = set()
    for entry in reversed(backups.all()):
        with suppress_faults():  # a timer has just removed it, or it is damaged; an older one may do
            db, index = entry.path / DB, entry.path / INDEX
            chunks = [db / name for number, name in DataDirectory(db).list_newest().items() if number in numbers]
            present = [index / name for name in tables if (index / name).exists()]
            inodes = frozenset(path.stat().st_ino for path in (*chunks, *present))
            if inodes and inodes not in seen:
                seen.add(inodes)
                yield offer_backup(host, entry, own, chunks, present)


def offer_backup(host: str, entry: store.ListedBackup, own: Copy, chunks: list[Path], tables: list[Path]) -> Copy:
    """Verify these chunks and index files of a backup, and return the backup as a copy to repair from."""
    verified = [
        scanner.verify_index_file(path.parent, IndexFile(path.name, size=path.stat().st_size)) for path in tables
    ]
    end = tail.Tail(entry.position, entry.position, {})
    files = Survey(entry.path / DB, entry.path / INDEX, list(map(chunk_files.describe, chunks)), None, end, verified)
    copy = Copy(host, entry.node, files, entry.database, entry.history, backup=entry.name)
    _verify_chunks(copy, own, {file.first for file in files.chunks})
    return copy
