# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a database: their names, and ``DataDirectory``, which lists its chunks and its subdirectories.

``find`` sums up a database for the checks before a start.
"""

from __future__ import annotations

import bisect
import collections
import contextlib
import enum
import os
import re
import typing as t
from dataclasses import dataclass
from pathlib import Path

from ..common.data_files import HEAD_BYTES, WRITER
from ..common.errors import CorruptionError, Playbook, Remedy, StorageError, is_damage
from . import checkpoints, chunk_files, identity
from .checkpoints import EPOCH, TRUNCATE, Checkpoints
from .chunk_files import CHUNK, Chunk
from .findings import Kind, suppress_faults

# From 20.10 on, the next epoch's number is above this file's. With such a lead, nodes won 4 of 4 elections (measured).
PROPOSAL, EPOCH_LEAD = "proposal.chk", 1000
INDEX_MAP = "indexmap"
# Files in the directory of a database, each with the time at which something was last done with it, for metrics.
NOTES = "last-"
LAST_BACKUP, LAST_SCAVENGE = f"{NOTES}backup", f"{NOTES}scavenge"
LAST_VERIFICATION, VERIFIED_FILES = f"{NOTES}verification", f"{NOTES}verification-files"
SCAVENGED_CHUNKS = f"{LAST_SCAVENGE}-chunks"  # see database/scavenge_note.py
CHECKED_NUMBERS = f"{NOTES}numbering"
# Files there that say where the data were before a move, and which history they have (database/history_marker.py).
FORMER, MARK = "moved-from", "log-history"
# Directories there that only root may read: a copy on its way into its place, and the data that were there before.
COPY, ASIDE = ".restore-", "before-restore-"
OLD_INDEX = "replaced-by-upgrade"  # in the directory of the index, during an upgrade (database/old_index.py)
# Those of playbook migrate: bytes on their way into the chunks, and the files of a trial node.
INCOMING, TRIAL = ".migration-incoming", ".migration-trial"
JOURNAL = "exchange.json"  # in COPY: which files come and go (database/exchange.py)

_UUID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
_TIME = r"\d{8}T\d{6}Z"
# Whole names. What matches none of these is not a node's, nor ours.
LOG_FILE = re.compile(
    rf"{CHUNK.pattern}|(?:writer|chaser|epoch|proposal|truncate)\.chk"
    r"|kurrent\.ddb(?:\.wal(?:\.checkpoint|\.recovery)?)?"
    rf"|{CHUNK.pattern}\.(?:archive\.bkup|{_UUID}\.tmp)"
    rf"|{_UUID}(?:\.scavenge|\.merge\.scavenge|\.archive|\.unmerge)?\.tmp|write-attempt-{_UUID}\.tmp"
    r"|ballot\.(?:chk|tmp)|lock"  # of the lab's node
)
INDEX_FILE = re.compile(
    rf"{INDEX_MAP}(?:\.backup)?|merging\.m|\.forceverify|{_UUID}(?:\.bloomfilter)?"
    rf"|(?:{INDEX_MAP}\.)?{_UUID}\.indexmap\.tmp"
    r"|streamExistenceFilter\.(?:dat|chk)|scavenging\.db(?:-wal|-shm|-journal)?"
)
STREAM_FILTER_DIRECTORY = "stream-existence"
INDEX_DIRECTORIES = (STREAM_FILTER_DIRECTORY, "scavenging", "kontext")
INDEX_DIRECTORY = re.compile("|".join(INDEX_DIRECTORIES))
# Beside the log: the state of the Kontrol Plane, which must never be resumed with another log, and DuckDB's overflow.
LOG_DIRECTORY = re.compile(r"kontroller(?:-retired-[\dTZ_:.-]+)?|kurrent\.ddb\.tmp")
# A node makes these again, so no backup or move takes them: the key of the web UI's logins, and its socket.
_LOCAL_FILE = re.compile(r"tag\.chk|(?:eventstore|kurrent)\.sock")
OUR_FILE = re.compile(
    rf"{NOTES}(?:backup(?:-disk)?|scavenge|sent|uploaded|drill|proof(?:-failed)?|run-[a-z]+)|{FORMER}|{MARK}|(?:backup|exchange)\.json"
    rf"|{LAST_VERIFICATION}|{VERIFIED_FILES}|{SCAVENGED_CHUNKS}|{CHECKED_NUMBERS}|cluster\.secrets"
)
# A node copies an index that it calls corrupt to index-backup-TIME.
_DIRECTORY = re.compile(
    rf"index|index-backup-[\d_.-]+|{OLD_INDEX}|{INDEX_DIRECTORY.pattern}|(?:{re.escape(COPY)}|{ASIDE}){_TIME}"
    rf"|{re.escape(INCOMING)}"
)


def is_known_file(name: str) -> bool:
    """Tell whether a node or this collection gives a file this name, which permits deleting it with a database.

    The name of a file that was set aside twice ends with ~.
    """
    return any(pattern.fullmatch(name.rstrip("~")) for pattern in (LOG_FILE, INDEX_FILE, _LOCAL_FILE, OUR_FILE))


def is_known_directory(name: str) -> bool:
    """Tell whether a node or this collection gives a subdirectory this name, so that a removal may enter it."""
    return bool(_DIRECTORY.fullmatch(name.rstrip("~"))) or is_opaque_directory(name)


def is_opaque_directory(name: str) -> bool:
    """Tell whether everything in a directory of this name is a node's, and so may be deleted, whatever its name."""
    return name.rstrip("~") == "kontext" or bool(LOG_DIRECTORY.fullmatch(name.rstrip("~")))


def find_table_names(text: str) -> list[str]:
    """Return the names of index tables that occur in a text, such as that of the index map."""
    return list(dict.fromkeys(re.findall(rf"\b{_UUID}\b", text)))


def is_database(names: t.Iterable[str]) -> bool:
    """Tell whether a directory with files of these names holds a database, or a part of one."""
    return any(name == WRITER or CHUNK.fullmatch(name) for name in names)


def find_log_end(writer: int, truncate: int) -> int:
    """Return where a log ends after the next start, given the positions in writer.chk and truncate.chk."""
    return min(writer, truncate) if truncate >= 0 else writer


class Gaps(enum.Enum):
    """Where chunk files may be absent, because an archive has them."""

    NOWHERE = enum.auto()
    AT_START = enum.auto()
    ANYWHERE = enum.auto()  # retention decides for each chunk (ChunkRemover.cs)


# By device, inode and name, which all hard links to a file share.
ChunkCache = dict[tuple[int, int, str], Chunk]


@dataclass(frozen=True)
class DataDirectory:
    """A directory with a log: that of a node, of a backup, or of data that were set aside. A node may be writing.

    It changes nothing, and keeps no state. Damage is reported as findings, and the caller decides whether to refuse.
    """

    path: Path

    def read_checkpoints(self) -> Checkpoints:
        """Read the checkpoints. On a running node, do this before listing the chunks, which then reach as far."""
        return checkpoints.read_all(self.path)

    def list_newest(self) -> dict[int, str]:
        """Map each chunk number to the name of the file that the server would use for it. No file is opened."""
        return chunk_files.select_newest(os.listdir(self.path))

    def follow_log(self, end: int, gaps: Gaps = Gaps.NOWHERE, cache: ChunkCache | None = None) -> t.Iterator[Chunk]:
        """Yield the chunk files that hold the log up to the position ``end``, reading only their headers.

        A chunk that is missing, or whose header is wrong, has a fault. It is the last one if its header does not say
        where the next one begins. ``cache`` saves reading a file again through another hard link.
        """
        with os.scandir(self.path) as entries:
            inodes = {entry.name: entry.inode() for entry in entries}
        if cache is None or len(set(inodes.values())) != len(inodes):  # FUSE can give all files one number
            cache = {}
        directory, device, newest = str(self.path), self.path.stat().st_dev, chunk_files.select_newest(inodes)
        numbers, skips_all_gaps = list(newest), gaps is Gaps.ANYWHERE
        number, reached = 0 if gaps is Gaps.NOWHERE else _skip_gap(numbers, 0), 0
        while reached < end:
            name = newest.get(number)
            if name is None:
                yield self._describe_missing(number)
                return
            key = device, inodes[name], name
            chunk = cache.get(key) or cache.setdefault(key, chunk_files.read_header(directory, name))
            # Without the properties start and end, which are slow: this loop runs for each chunk of each backup.
            first, last, size = chunk.first, chunk.last, chunk.chunk_size
            is_in_place = first == number and (first * size == reached or not reached or skips_all_gaps)
            yield chunk if is_in_place or chunk.fault else chunk.with_fault(Kind.FOREIGN_HEADER)
            if not size or last < number:
                return
            number = last + 1
            reached = number * size
            if skips_all_gaps:
                number = _skip_gap(numbers, number)

    def list_chunks(self, *, has_archive: bool | None = False) -> list[Chunk]:
        """List all chunk files with their headers and footers, without trusting any single one of them.

        A missing or damaged file stands for all chunks up to the next file. ``has_archive``: chunks may be in an
        archive only, and are left out. None if that is unknown: a log without its first chunk is taken to have one.
        """
        found = self._describe_newest()
        numbers = list(found)
        # On a tie the newest wins: a wrong size in an older file fails its checksum anyway.
        sizes = collections.Counter(chunk.chunk_size for chunk in reversed(found.values()) if chunk.chunk_size)
        chunk_size = max(sizes, key=sizes.__getitem__, default=0)
        may_lack_chunks = 0 not in found if has_archive is None else has_archive
        chunks, number = [], 0
        while numbers and number <= numbers[-1]:
            if may_lack_chunks:
                number = _skip_gap(numbers, number)
            chunk = found.get(number) or self._describe_missing(number)
            is_last = number == numbers[-1]
            hides_last_file = not is_last and chunk.last > numbers[-1]
            if not chunk.fault and (chunk.chunk_size != chunk_size or hides_last_file):
                chunk = chunk.with_fault(Kind.INVALID_HEADER)
            if chunk.fault:
                chunk = chunk._replace(last=number if is_last else _skip_gap(numbers, number + 1) - 1)
            chunks.append(chunk._replace(chunk_size=chunk_size))
            number = chunk.last + 1
        return chunks

    def _describe_newest(self) -> dict[int, Chunk]:
        """Describe the newest file of each chunk. List again if a scavenge has replaced one before its turn."""
        seen: dict[str, Chunk] = {}
        while True:
            names = self.list_newest()
            new = {name: chunk_files.describe(self.path / name) for name in names.values() if name not in seen}
            seen.update(new)
            if not any(chunk.has_fault(Kind.MISSING) for chunk in new.values()):
                break
        encrypted = [chunk for chunk in seen.values() if chunk.is_encrypted]
        if len(seen) > len(encrypted) == 1:  # a corrupt encryption flag would exempt the records from all checks
            with suppress_faults():
                if chunk_files.begins_with_plain_record(encrypted[0].path):
                    seen[encrypted[0].name] = encrypted[0]._replace(is_encrypted=False).with_fault(Kind.INVALID_HEADER)
        return {number: seen[name] for number, name in names.items()}

    def _describe_missing(self, number: int) -> Chunk:
        """Return the entry for a chunk that no file has."""
        return Chunk(chunk_files.format_name(number), number, number, directory=str(self.path)).with_fault(Kind.MISSING)

    def list_set_aside(self, *, includes_links: bool = False) -> list[Path]:
        """List the directories before-restore-TIME, the oldest first.

        The node's account could have made a link of such a name. Set ``includes_links`` only if none will be followed.
        """
        return [path for path in sorted(self.path.glob(f"{ASIDE}*")) if includes_links or not path.is_symlink()]

    def list_staging(self) -> list[Path]:
        """List the directories .restore-TIME, in which a restore or a repair stages new files, the oldest first."""
        return sorted(self.path.glob(f"{COPY}*"))


def _skip_gap(numbers: t.Sequence[int], number: int) -> int:
    """Return the first of the sorted chunk numbers from ``number`` on, or ``number`` itself if there is none."""
    index = bisect.bisect_left(numbers, number)
    return numbers[index] if index < len(numbers) else number


@dataclass(frozen=True)
class Data:
    """A database on the disk; ``writer``: up to where its log goes, ``epoch``: where the newest one begins.

    ``header``: of its first chunk, with a GUID that only copies have. ``identity``: the same on all nodes, or empty.
    ``unreadable``: the files that the disk could not read, so that some of these values are not known.
    """

    directory: str
    chunks: int
    size: int
    writer: int
    epoch: int
    header: bytes
    identity: str
    truncate: int = -1
    unreadable: tuple[str, ...] = ()

    @property
    def log_end(self) -> int:
        """Where the log ends after the next start, which carries out a pending truncation."""
        return find_log_end(self.writer, self.truncate)

    @property
    def amount(self) -> str:
        """The size of the database in words, for a message."""
        chunks = f"{self.chunks} chunk{'' if self.chunks == 1 else 's'}, " if self.chunks else ""
        return f"{chunks}{self.size} bytes, log up to {self.writer}"

    def holds(self, other: Data) -> bool:
        """Tell whether this database is the other one, moved or copied, with nothing missing."""
        if self.unreadable or other.unreadable:
            return False
        return self.header == other.header and self.writer >= other.writer and self.epoch >= other.epoch


def find(directory: str, *, salvage: bool = False) -> Data | None:
    """Read a summary of the database in a directory; None if it has none, and StorageError if that is unknown.

    A file that the disk cannot read raises CorruptionError. With ``salvage`` it counts as empty instead, which is for
    callers that replace such data.
    """
    try:
        names = os.listdir(directory)
        return _read_summary(_Reader(directory, salvage=salvage), names) if is_database(names) else None
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError as error:
        raise StorageError(
            f"cannot be read: {error.strerror}, so it is not known whether it contains a database",
            where=directory,
            hint="Check its disk and its file system" if is_damage(error) else "Run the playbook with --become",
        ) from None


class _Reader:
    """Reads the files of a database, and notes which of them are ``unreadable``."""

    def __init__(self, directory: str, *, salvage: bool) -> None:
        self.directory, self._salvage, self.unreadable = directory, salvage, list[str]()

    def read(self, name: str, length: int) -> bytes:
        """Read the first bytes of a file. For a damaged one, raise CorruptionError, or with ``salvage`` return none."""
        try:
            with open(os.path.join(self.directory, name), "rb", buffering=0) as stream:
                return stream.read(length)
        except OSError as error:
            if not is_damage(error):
                raise
            if not self._salvage:
                raise CorruptionError(
                    f"{name} is corrupt: it cannot be read ({error.strerror})",
                    where=self.directory,
                    hint="Check the disk",
                    codes=["data-damaged"],
                    remedies=[Remedy("To replace the file", Playbook("repair"))],
                ) from None
        self.unreadable.append(name)
        return b""

    def read_position(self, name: str, *, otherwise: int) -> int:
        """Read a checkpoint; return ``otherwise`` if it is missing or has the wrong length."""
        try:
            position = checkpoints.parse(self.read(name, checkpoints.CHECKPOINT_BYTES + 1))
        except FileNotFoundError:
            return otherwise
        return otherwise if position is None else position


def _read_summary(reader: _Reader, names: t.Sequence[str]) -> Data:
    """Read the checkpoints and the start of the first chunk of a database, whose files have these names."""
    chunks = list(filter(CHUNK.fullmatch, names))
    newest = chunk_files.select_newest(chunks)
    head = reader.read(newest[min(newest)], HEAD_BYTES) if newest else b""
    writer = reader.read_position(WRITER, otherwise=1)  # without it no one knows how much is there
    truncate = reader.read_position(TRUNCATE, otherwise=-1)
    epoch = reader.read_position(EPOCH, otherwise=-1)
    return Data(
        reader.directory,
        len(chunks),
        _measure_disk_usage(reader.directory, names),
        writer,
        epoch,
        head[: identity.HEADER_BYTES],
        # A node that has lost the first election is told to truncate all, and then has no database of its own.
        identity.read_database_id(head, find_log_end(writer, truncate)),
        truncate,
        tuple(reader.unreadable),
    )


def _measure_disk_usage(directory: str, names: t.Iterable[str]) -> int:
    """Add up the disk space that the files of these names take."""
    size = 0
    for path in (Path(directory, name) for name in names):
        with contextlib.suppress(OSError):  # a node that runs has replaced it, or it is damaged; the size is only shown
            size += path.stat().st_blocks * 512 if path.is_file() else 0  # the last chunk is sparse
    return size
