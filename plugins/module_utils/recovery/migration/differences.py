# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which bytes a copy lacks to equal a log. A copy for which nothing is found is proved equal.

Each record has a random ID. So if two logs have the same bytes at one position, they are the same log up to there,
whichever node has written the files. The last chunk for which that is shown is the *anchor*. Chunks before it need not
be compared byte by byte, although each node writes its own headers, and so has its own checksums.
"""

from __future__ import annotations

import typing as t

from ...database.identity import HEADER_BYTES
from .listing import ChunkFile, Listing, Part

# An election replaces only the end of a log. After so many chunks that differ, it is another log.
_COMPARED_CHUNKS = 3


class Transfer(t.NamedTuple):
    """A chunk of the source, of whose records the copy already has the first ``offset`` bytes."""

    chunk: ChunkFile
    offset: int = 0

    @property
    def parts(self) -> list[Part]:
        """The bytes to send: the header, and all that follows the records which the copy has."""
        rest = HEADER_BYTES + self.offset
        return [Part(self.chunk.name, 0, HEADER_BYTES), Part(self.chunk.name, rest, self.chunk.stored_bytes - rest)]

    @property
    def length(self) -> int:
        return self.chunk.stored_bytes - self.offset


class Changes(t.NamedTuple):
    """``kept``: the files of the copy that stay or are continued. ``intact_end``: up to where it stays as it is."""

    kept: list[str]
    transfers: list[Transfer]
    intact_end: int


def locate_records(chunk: ChunkFile, used: int, window: int | None) -> Part:
    """Return the first ``used`` bytes of a chunk's records, or only the last ``window`` of those."""
    length = min(used, window or used)
    return Part(chunk.name, HEADER_BYTES + used - length, length)


def find_changes(
    copy: Listing,
    source: Listing,
    have_same_records: t.Callable[[ChunkFile, ChunkFile, int], bool],
    *,
    follows_scavenges: bool,
) -> Changes:
    """Return what makes ``copy`` equal to ``source``. Its complete chunks must have passed their checksums.

    ``have_same_records(own, theirs, used)`` compares the first ``used`` bytes of the records of two files. Without
    ``follows_scavenges``, chunks before the anchor stay even if the source has scavenged its own in another way, as the
    nodes of any cluster do.
    """
    own = {(chunk.start, chunk.end): chunk for chunk in copy.chunks}
    anchor = _find_anchor(own, source, have_same_records)
    before = [chunk for chunk in copy.chunks if chunk.end <= anchor]
    is_settled = not follows_scavenges and _is_contiguous(before, anchor)
    kept, transfers = [chunk.name for chunk in before] if is_settled else [], []
    for theirs in source.chunks:
        if is_settled and theirs.end <= anchor:
            continue
        ours = own.get((theirs.start, theirs.end))
        if ours and _is_finished(ours, theirs, anchor):
            kept.append(ours.name)
        elif ours and theirs.start == anchor and ours.name == theirs.name and _are_comparable(ours, theirs):
            kept.append(ours.name)
            transfers.append(Transfer(theirs, min(ours.used, theirs.used)))
        else:
            transfers.append(Transfer(theirs))
    changed = (transfer.chunk.start + transfer.offset for transfer in transfers)
    return Changes(kept, transfers, min(copy.end, source.end, *changed))


def _find_anchor(
    own: t.Mapping[tuple[int, int], ChunkFile],
    source: Listing,
    have_same_records: t.Callable[[ChunkFile, ChunkFile, int], bool],
) -> int:
    """Return the start of the last chunk in which both logs have the same records; -1 if none is found."""
    compared = 0
    for theirs in reversed(source.chunks):
        ours = own.get((theirs.start, theirs.end))
        if ours and _are_identical(ours, theirs):
            return theirs.start
        if ours and _are_comparable(ours, theirs) and compared < _COMPARED_CHUNKS:
            compared += 1
            if have_same_records(ours, theirs, min(ours.used, theirs.used)):
                return theirs.start
    return -1


def _are_identical(ours: ChunkFile, theirs: ChunkFile) -> bool:
    return bool(ours.md5) and ours.md5 == theirs.md5


def _are_comparable(ours: ChunkFile, theirs: ChunkFile) -> bool:
    """Tell whether both files have records, each at the place that its position gives."""
    return not (ours.is_scavenged or theirs.is_scavenged) and min(ours.used, theirs.used) > 0


def _is_finished(ours: ChunkFile, theirs: ChunkFile, anchor: int) -> bool:
    """Tell whether a file of the copy has just the records of the source's file."""
    if _are_identical(ours, theirs):
        return True
    if ours.is_scavenged or theirs.is_scavenged or ours.used != theirs.used or bool(ours.md5) != bool(theirs.md5):
        return False
    if not ours.md5 and ours.size != theirs.size:
        return False
    return theirs.start <= anchor or not theirs.used


def _is_contiguous(chunks: t.Sequence[ChunkFile], end: int) -> bool:
    """Tell whether these are complete chunks that hold the log from its beginning to ``end``."""
    starts = [*(chunk.start for chunk in chunks), end]
    return starts == [0, *(chunk.end for chunk in chunks)] and all(chunk.md5 for chunk in chunks)
