# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which copy of a chunk may replace a node's own. Pure.

A majority vote is not enough: a follower that replicates corrupt records gives them a valid checksum, so two of three
nodes can have the same wrong ones (measured on 3.4.0 and 26.1.0).
"""

from __future__ import annotations

import itertools
import typing as t

from ...common.explanations import explain
from ...database.chunk_files import UNKNOWN, Chunk
from ...database.findings import Kind
from ...database.lineage import EpochStart, History, Lineage

if t.TYPE_CHECKING:
    from ...database.integrity.structure import IndexFile
    from .types import Copy


class Donor(t.NamedTuple):
    """The ``files`` of a copy, for the node's own files ``replaced``. Both cover the same chunks."""

    copy: Copy
    files: list[Chunk]
    replaced: list[Chunk]

    @property
    def is_proven(self) -> bool:
        """True if the replacement has the very checksum that the node's corrupt file states, so it is the original."""
        return len(self.replaced) == 1 and all(file.name in self.copy.proven for file in self.files)

    @property
    def used(self) -> int:
        """The bytes of records in the replacement. Fewer means that it is scavenged further."""
        return sum(file.used for file in self.files)


class NoDonor(Exception):
    """No copy may be used; the message says why for each."""


def is_verified(file: Chunk | IndexFile) -> bool:
    """Tell whether a file was read completely and has no fault."""
    return not file.fault and file.digest != UNKNOWN


def is_comparable(file: Chunk) -> bool:
    """Tell whether the digest of a chunk can be compared with another node's. Each node encrypts its own files."""
    return is_verified(file) and not file.is_encrypted


def is_same_checksum(one: str, other: str) -> bool:
    """Tell whether two MD5s are the same but for a few corrupt digits. Three quarters never agree by chance."""
    return sum(ours == theirs for ours, theirs in zip(one, other)) >= 24


def is_same_index_file(own: IndexFile, other: IndexFile) -> bool:
    """Tell whether a peer's index table or Bloom filter is the counterpart of the node's, whatever its name."""
    return own.is_filter == other.is_filter and is_same_checksum(own.md5, other.md5)


class Shape(t.NamedTuple):
    """The chunks of a file and how far they were scavenged. Files of the same shape must have the same records."""

    first: int
    last: int
    is_rewritten: bool
    scavenged_size: int


def get_shape(file: Chunk) -> Shape:
    """Return which chunks a file covers and how far it was scavenged, to find the copies that must equal it."""
    return Shape(file.first, file.last, file.is_rewritten, file.used if file.is_scavenged else 0)


def list_distrusted(copies: t.Sequence[Copy]) -> set[tuple[int, int]]:
    """List the chunks that no node's copy may equal: those that fail their checksum, or did until a repair.

    Each is given by its number and the digest of its records.

    A chunk with the same records is corrupt too, even if replication has given it a valid checksum.
    """
    distrusted: set[tuple[int, int]] = set()
    for copy in copies:
        distrusted.update((number, digest) for number, digest in copy.repaired)
        distrusted.update((file.first, file.digest) for file in copy.files.chunks if file.fault)
    return distrusted


def is_reported(copy: Copy, file: Chunk) -> bool:
    """Tell whether verify_data has found this copy of a chunk to be the wrong one."""
    return file.name in copy.reported and copy.reported[file.name].kind is not Kind.UNDECIDED


def find_common_range(own: Copy, other: Copy, bad: Chunk) -> tuple[int, int]:
    """Return the first and last chunk of the smallest range around ``bad`` that is whole files in both copies.

    Each node merges its chunks into files itself.
    """
    first, last = bad.first, bad.last
    while True:
        files = [*_list_overlapping(own, first, last), *_list_overlapping(other, first, last)]
        wider = min(file.first for file in files), max(file.last for file in files)
        if wider == (first, last):
            return wider
        first, last = wider


def has_same_log(own: Copy, other: Copy) -> bool:
    """Tell whether a copy counts as one of the same database and history, so that its files may replace the node's.

    A peer counts unless it is known to differ. A backup can be from any time, so it must be known to be the same.
    """
    ours, theirs = _describe_lineage(own, own.files.tail.end), _describe_lineage(other, other.files.tail.end)
    return ours.has_same_history(theirs) if other.backup else not ours.has_other_history(theirs)


def may_have_diverged(own: Copy, peer: Copy, end: int) -> bool:
    """Tell whether the last epochs of two nodes show that their logs can differ before ``end`` without corruption.

    A node that missed an election can end with writes that were never acknowledged, anywhere after its last epoch.
    Unreadable epochs show nothing, or a node with a corrupt epoch.chk could not be repaired.
    """
    ours, theirs = _describe_lineage(own, end), _describe_lineage(peer, end)
    common = ours.common_end(theirs, tolerate_corrupt_ids=True, trust_other_before_its_epoch=True)
    return common.is_known and common.position < end


def _describe_lineage(copy: Copy, end: int) -> Lineage:
    """Return the lineage of a copy as if its log ended at ``end``. Only its last epoch has been read."""
    tail = copy.files.tail
    epochs = (EpochStart(tail.epoch, tail.epoch_id or None),) if tail.epoch >= 0 else ()
    return Lineage(end, epochs, copy.database, History.parse(copy.history))


def choose(own: Copy, bad: Chunk, others: t.Sequence[Copy]) -> Donor:
    """Choose the copy that replaces a missing or corrupt chunk; raise NoDonor if none can be trusted.

    Prefer the proven original, then the copy that is scavenged furthest, then a node to a backup.
    """
    distrusted = list_distrusted([own, *others])
    fitting, reasons = [], []
    for other in others:
        files = _list_overlapping(other, *find_common_range(own, other, bad))
        donor = Donor(other, files, _list_overlapping(own, files[0].first, files[-1].last) if files else [])
        reason = _explain_unusable(donor, bad) or ("" if donor.is_proven else _explain_distrust(own, donor, distrusted))
        if reason:
            reasons.append(f"{other.label} {reason}")
            explain(f"{bad.name}: passed over {other.label}, which {reason}")
        else:
            fitting.append(donor)
    if not fitting:
        raise NoDonor("; ".join(reasons) or "no other node or backup could be read")
    best = min(fitting, key=lambda donor: (not donor.is_proven, donor.used, bool(donor.copy.backup)))
    for rival in () if best.is_proven else fitting:
        pairs = itertools.product(best.files, rival.files)
        if any(get_shape(one) == get_shape(other) and one.digest != other.digest for one, other in pairs):
            raise NoDonor(f"{best.copy.label} and {rival.copy.label} have valid checksums, but different records")
    _explain_choice(bad, best, fitting)
    return best


def _explain_choice(bad: Chunk, best: Donor, fitting: t.Sequence[Donor]) -> None:
    """Say with -v why one of the usable copies of a chunk was chosen, and why each of the others was not."""
    proof = "is the very file whose checksum the corrupt one states"
    trust = "has a valid checksum, is of the same history, and is not known to have corrupt or erased records"
    explain(f"{bad.name}: chose {best.copy.label}, whose copy {proof if best.is_proven else trust}")
    for donor in fitting:
        if donor is best:
            continue
        if best.is_proven and not donor.is_proven:
            reason = "is intact, but not the very same file"
        elif donor.used > best.used:
            reason = "is scavenged less far"
        elif donor.copy.backup and not best.copy.backup:
            reason = "is as good, but a node is preferred to a backup"
        else:
            reason = "is as good, but was found later"
        explain(f"{bad.name}: passed over {donor.copy.label}, whose copy {reason}")


def _list_overlapping(copy: Copy, first: int, last: int) -> list[Chunk]:
    """List the files of a copy that hold any of the chunks ``first`` to ``last``."""
    return [file for file in copy.files.chunks if file.first <= last and first <= file.last]


def _explain_unusable(donor: Donor, bad: Chunk) -> str:
    """Say why a copy's files cannot replace ``bad``: incomplete, corrupt or merged differently; empty if they can."""
    files, replaced = donor.files, donor.replaced
    has_gap = any(one.last + 1 != following.first for one, following in zip(files, files[1:]))
    if not files or has_gap or files[0].first > bad.first or files[-1].last < bad.last:
        return "has no complete copy of it"
    if not all(map(is_verified, files)):
        return "has no intact copy of it"
    if (files[0].first, files[-1].last) != (replaced[0].first, replaced[-1].last):
        return "has merged its chunks differently"
    return ""


def _explain_distrust(own: Copy, donor: Donor, distrusted: t.Container[tuple[int, int]]) -> str:
    """Say why a copy with valid checksums may still have wrong or erased records; empty if it may be used."""
    other = donor.copy
    if any(file.is_encrypted for file in (*donor.files, *donor.replaced)):
        return "does not have the very same file, and the records of an encrypted one cannot be checked"
    if not has_same_log(own, other) or (not other.backup and may_have_diverged(own, other, donor.files[-1].end)):
        return "may have another history of the log"
    if any((file.first, file.digest) in distrusted for file in donor.files):
        return "has the same records as a copy that fails its checksum"
    if any(file.name in other.reported for file in donor.files):
        return "has a copy that verify_data has reported as corrupt"
    return "" if _brings_back_no_erased_event(own, donor) else "may still have events that were erased on this node"


def is_scavenge_unknown(own: Copy, replaced: t.Iterable[Chunk]) -> bool:
    """Tell whether events may have been erased from these files, and nothing is left to say how many."""
    return own.was_scavenged and any(
        file.has_fault(Kind.MISSING) or (file.is_rewritten and not file.is_complete) for file in replaced
    )


def _brings_back_no_erased_event(own: Copy, donor: Donor) -> bool:
    """Tell whether the replacement is scavenged at least as far as the node's own files were."""
    rewritten = [file for file in donor.replaced if file.is_rewritten]
    if rewritten and not all(file.is_scavenged for file in donor.files):
        return False
    if is_scavenge_unknown(own, donor.replaced):
        return not donor.copy.backup and donor.copy.was_scavenged and _is_scavenged_as_far(own, donor.copy)
    return not rewritten or donor.used <= sum(file.used for file in donor.replaced)


def _is_scavenged_as_far(own: Copy, other: Copy) -> bool:
    """Tell whether a peer has no more records than the node in each range of chunks that both can read."""
    ours = {file.last: file for file in own.files.chunks}
    theirs = {file.last: file for file in other.files.chunks}
    surplus, is_known = 0, True
    for last in sorted({*ours, *theirs}):
        if last in ours:
            surplus -= ours[last].used
            is_known = is_known and not ours[last].fault
        if last in theirs:
            surplus += theirs[last].used
            is_known = is_known and not theirs[last].fault
        if last in ours and last in theirs:  # a file ends here on both sides, so the ranges are the same
            if is_known and surplus > 0:
                return False
            surplus, is_known = 0, True
    return True
