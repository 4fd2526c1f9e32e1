# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that a repository has all that its backups need, and reads back a share of it that changes with each run."""

from __future__ import annotations

import hashlib
import itertools
import tempfile
import time
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ...common.errors import CorruptionError, Playbook, Remedy, StorageError
from ...common.space import format_byte_size
from . import download, layout, segment_file, segments
from .inventory import Inventory, read_inventory
from .survey import read_claims

if t.TYPE_CHECKING:
    from .storage import Repository

# A run reads this much, or one of so many shares if that is more.
MIN_BYTES, SHARES = 4 << 30, 30
# READER/NUMBER-PLACE: the last file that a host has read back. Only the name counts.
CHECKS = "checks"
_BATCH_BYTES = 512 << 20
_SPOOL = "/var/tmp"  # noqa: S108 -- a private directory is made there; /tmp can be in memory
_NAMED_FAULTS = 5
Stored = t.Union[layout.Copy, segments.Segment]


@dataclass
class Report:
    """``backup``: the newest one that was checked; empty if there is none. ``faults``: what cannot be restored."""

    backup: str = ""
    read_bytes: int = 0
    stored_bytes: int = 0
    read_s: float = 0.0
    faults: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    drill: str = "no node was started"  # or what a restore drill has shown
    damaged: set[str] = field(default_factory=set)  # the paths of the files that were read, and are corrupt

    def summarize(self) -> str:
        """Say what a run without faults has shown."""
        read, stored = map(format_byte_size, (self.read_bytes, self.stored_bytes))
        return f"the repository has all files up to {self.backup}; read back {read} of {stored}; {self.drill}"

    def raise_faults(self, where: str) -> None:
        """Raise CorruptionError if something cannot be restored."""
        if self.faults:
            more = len(self.faults) - _NAMED_FAULTS
            raise CorruptionError(
                "; ".join(self.faults[:_NAMED_FAULTS]) + (f"; and {more} more" if more > 0 else ""),
                where=where,
                hint="If this error remains after a new backup, delete the backups that it then names. Their intact "
                "files may hold the only copy of some events",
                remedies=[
                    Remedy(
                        "To store again the files that a node still has", Playbook("backup"), Playbook("backup_verify")
                    )
                ],
            )


def verify(
    repository: Repository, reader: str, backup: str = "", before_download: t.Callable[[], None] = lambda: None
) -> Report:
    """Check all backups and segments, or one backup, and mark damaged files so that they are uploaded again.

    ``reader``: the name of this host, which continues where its last run has ended. An outage raises StorageError.
    """
    inventory = _read_selection(repository, backup)
    listed = [] if backup else read_claims(repository).newest.rank_segments(segments.list_segments(repository))
    files: list[Stored] = [each for each in listed if each.is_intact]
    for sha256 in inventory.sizes:
        files += inventory.list_intact_copies(sha256)
    place = _Place(repository, f"{reader}.one" if backup else reader)
    share = choose_share(files, place.last)
    report = Report(read_bytes=sum(each.size for each in share), stored_bytes=sum(each.size for each in files))
    before_download()
    began = time.monotonic()
    suspects = read_back(repository, share)
    report.read_s = time.monotonic() - began
    damaged = read_back(repository, suspects)  # one bad download must not condemn a file
    if len(damaged) < len(suspects):
        report.warnings.append("a file was corrupt only in its first download. Check the network, and this host's disk")
    _record_damage(repository, damaged, report)
    if damaged or _list_backup_faults(inventory):
        # An expiry may have deleted a backup and its files meanwhile.
        inventory = _read_selection(repository, backup)
    report.backup = inventory.backups[-1].name if inventory.backups else ""
    report.faults = _list_backup_faults(inventory)
    if not backup and _has_lost_manifests(repository, inventory):
        report.faults.append(f"the repository has files of backups, but every manifest in {layout.BACKUPS} is gone")
    report.faults += _list_log_faults(
        inventory, [each for each in listed if each.is_intact and each not in damaged], listed
    )
    if report.read_bytes < report.stored_bytes:
        try:
            place.advance(share[-1])
        except StorageError as error:
            report.warnings.append(f"the next verification may read the same files: {error.problem}")
    return report


def verify_suspects(repository: Repository, report: Report) -> None:
    """Read back the files with which a drill has failed, since the rotation can take a month to reach them."""
    if repository.suspects:
        stored: list[Stored] = [
            *itertools.chain(*repository.list_copies().values()),
            *segments.list_segments(repository),
        ]
        suspects = [each for each in stored if each.path in repository.suspects and not each.is_damaged]
        _record_damage(repository, read_back(repository, suspects), report)


def _record_damage(repository: Repository, damaged: t.Iterable[Stored], report: Report) -> None:
    """Report corrupt files, and mark them in the repository."""
    for each in sorted(damaged, key=lambda each: each.path):
        try:
            repository.note_damage(each.path)
        except StorageError as error:
            if isinstance(each, layout.Copy):  # the backups are judged by these marks
                raise
            report.warnings.append(f"status does not learn of a corrupt segment: {error.problem}")
        report.damaged.add(each.path)
        report.warnings.append(f"{each.path} is corrupt")


def _read_selection(repository: Repository, backup: str) -> Inventory:
    """Look at the repository, and leave out all other backups if one is named."""
    inventory = read_inventory(repository)
    if backup:
        inventory.backups = [each for each in inventory.backups if each.name == backup]
        inventory.unreadable = [each for each in inventory.unreadable if each.name == backup]
        needs = inventory.backups[0].needs if inventory.backups else ()
        inventory.sizes = {sha256: inventory.sizes[sha256] for sha256 in needs}
    return inventory


def _list_backup_faults(inventory: Inventory) -> list[str]:
    """Describe each backup that cannot be restored, the newest first."""
    lost = {sha256 for sha256 in inventory.sizes if not inventory.list_intact_copies(sha256)}
    faults = []
    for stored in reversed(inventory.backups):
        if own := lost.intersection(stored.needs):
            faults.append(f"{stored.name} has {len(own)} missing or corrupt files, such as {layout.OBJECTS}/{min(own)}")
        elif stored.backup.corrupt:
            faults.append(f"{stored.name} was made of corrupt files, such as {stored.backup.corrupt[0]}")
    return faults + [f"{each.name} is unreadable: {each.reason}" for each in inventory.unreadable]


def _has_lost_manifests(repository: Repository, inventory: Inventory) -> bool:
    """Tell whether there are copies, but neither a manifest nor an upload that has yet to write the first one."""
    if inventory.backups or not inventory.copies:
        return False
    # In this order, because an upload writes its manifest before it deletes its note.
    return not (repository.rclone.list_files(layout.UPLOADS) or repository.list_names())


def _list_log_faults(
    inventory: Inventory, intact: t.Sequence[segments.Segment], listed: t.Sequence[segments.Segment]
) -> list[str]:
    """Describe a gap between the newest backup and the last segment. A later backup makes up for earlier gaps."""
    if not inventory.backups:
        return []
    newest = inventory.backups[-1]
    database, position = newest.backup.database, newest.backup.position
    tip = segments.find_tip(each for each in listed if each.database == database)
    if tip is None or tip.end <= position:
        return []
    chain = segments.find_chain(position, newest.epoch_id, [each for each in intact if each.database == database], tip)
    if chain is None or chain.is_complete:
        return []
    end = chain.segments[-1].end if chain.segments else position
    return [f"the log after {newest.name} has a missing or corrupt segment at position {end}"]


def _locate_in_rotation(file: Stored) -> str:
    """Return the place of a file in the rotation. New files spread evenly, so that none waits for ever."""
    return hashlib.sha256(file.path.encode()).hexdigest()[:16]


def choose_share(files: t.Sequence[Stored], last: str) -> list[Stored]:
    """Return the files to read now: those that follow the place ``last``, and after the end those at the beginning."""
    left = max(MIN_BYTES, sum(each.size for each in files) / SHARES)
    share = []
    for file in sorted(files, key=lambda each: (_locate_in_rotation(each) <= last, _locate_in_rotation(each))):
        if left <= 0:
            break
        share.append(file)
        left -= file.size
    return share


class _Place:
    """Where in the rotation a host has stopped reading. Each host begins at a place of its own."""

    def __init__(self, repository: Repository, reader: str) -> None:
        self._rclone, self._directory = repository.rclone, f"{CHECKS}/{reader}"
        self._notes = sorted(self._rclone.list_files(self._directory))
        self._number, self.last = 0, hashlib.sha256(reader.encode()).hexdigest()[:16]
        for note in self._notes:
            number, _dash, place = note.rpartition("/")[2].partition("-")
            if number.isdecimal():
                self._number, self.last = int(number), place

    def advance(self, last: Stored) -> None:
        """Record the last file that was read, and delete the earlier notes."""
        self._rclone.write(f"{self._directory}/{self._number + 1:010}-{_locate_in_rotation(last)}", b"read\n")
        self._rclone.delete(self._notes)


def read_back(repository: Repository, files: t.Sequence[Stored]) -> list[Stored]:
    """Download files in batches, and return the damaged ones. One that an expiry has just deleted is not damaged."""
    batches: list[list[Stored]] = []
    room = 0
    for file in files:
        if file.size > room or not batches:
            batches.append([])
            room = _BATCH_BYTES
        batches[-1].append(file)
        room -= file.size
    damaged = []
    for batch in batches:
        with tempfile.TemporaryDirectory(prefix="eventstore-verification-", dir=_SPOOL) as spool:
            undecryptable = repository.download_readable([file.path for file in batch], Path(spool))
            absent = []
            for file in batch:
                local = Path(spool, file.path)
                if file.path in undecryptable or (local.exists() and not _is_intact(file, local)):
                    damaged.append(file)
                elif not local.exists():
                    absent.append(file.path)
        _require_deleted(repository, absent)
    return damaged


def _require_deleted(repository: Repository, paths: t.Sequence[str]) -> None:
    """Raise StorageError if one of these files, which did not arrive, is still listed."""
    for directory in sorted({path.partition("/")[0] for path in paths}):
        if withheld := set(paths).intersection(repository.rclone.list_files(directory)):
            problem = f"the storage lists {min(withheld)}, but does not deliver it"
            raise StorageError(problem, where=repository.rclone.location)


def _is_intact(file: Stored, local: Path) -> bool:
    """Tell whether a downloaded copy or segment has its SHA-256, and a segment is the one that its name says."""
    if isinstance(file, segments.Segment):
        try:
            content = segment_file.read(local)
            return content.start == file.start and content.read_last_time() in (None, file.ticks)
        except CorruptionError:
            return False
    return download.hash_file(local) == file.sha256
