# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which chunks make a log that ends at a cut and has every event that the database had then.

The donor is a log that goes beyond the cut. The base is a backup that ends before it: no later scavenge has touched its
chunks, and its index knows no event that is cut off. Measured on 3.4.0 to 26.1.0.
"""

from __future__ import annotations

import bisect
import typing as t

from .chunk_files import Chunk, read_ends
from .lineage import Lineage
from .scavenge_note import read_position

if t.TYPE_CHECKING:
    from .log.reader import Log

REPORT_BYTES = 16 * 1024 * 1024  # how far after a scavenge point its first report is searched for


def is_beginning(base: Log, donor: Log) -> bool:
    """Tell whether the log of the backup ``base`` is intact, and is an earlier state of the log ``donor``.

    It is not if an election or a restore has since removed its last bytes.
    """
    if base.findings or not base.epochs or base.start or base.end > donor.end:
        return False
    has_same_chunk_size = base.chunks[0].chunk_size == donor.chunks[0].chunk_size
    return has_same_chunk_size and Lineage.of_log(base).is_beginning_of(Lineage.of_log(donor))


def find_seam(base: Log | None, donor: Log) -> int:
    """Return the position up to which a restore can take chunks from the backup ``base``; 0 if it can take none.

    The rest then comes from the later log ``donor``, in which a file begins at that position.
    """
    if base:
        for chunk in reversed(base.chunks):
            following = donor.find_chunk(chunk.end)
            if following and following.start == chunk.end and not base.is_active(chunk):
                return chunk.end
    return 0


def find_safe_start(donor: Log) -> int | None:
    """Return the earliest position at which a log can be cut without lacking events because of its last scavenge.

    That is 0 if it was never scavenged, and None if it is not known. From 22.10 on, a scavenge decides by the log up to
    its scavenge point, which ends a chunk. Earlier servers decide by their index, so only the note of es_scavenge
    tells. A node that copies the log can have scavenged chunks, and not yet their point.
    """
    if donor.lacks_chunks:  # which may have a later point
        return None
    for chunk in reversed(donor.chunks):
        if point := donor.read_scavenge_point(chunk):
            return point.end
        if chunk.is_scavenged:
            return read_position(donor)
    return 0


def find_first_scavenged(donor: Log, seam: int) -> int | None:
    """Return where the first scavenged chunk of the log ``donor`` begins, from position ``seam`` on; else None."""
    number = bisect.bisect_left(donor.scavenged, seam)
    return donor.scavenged[number] if number < len(donor.scavenged) else None


def is_whole(base: Log | None, donor: Log, cut: int) -> bool:
    """Tell whether a restore to ``cut`` gets all events that were visible then, although a scavenge may have run.

    The chunks come from the log ``donor``, and from its earlier backup ``base``.

    Nothing else would tell: with a donor that was scavenged after the cut, a node started with 190 of 311 events.
    """
    seam = find_seam(base, donor)
    if donor.start > seam:  # the rest is in an archive
        return False
    scavenged = find_first_scavenged(donor, seam)
    # The readable end of a torn log counts as its end: a refusal would leave no way to undo a restore of that log.
    if scavenged is None or cut <= scavenged or (cut == donor.end and not donor.lacks_chunks):
        return True
    safe, last = find_safe_start(donor), donor.find_chunk(cut)
    return safe is not None and safe <= cut and not (last and last.is_scavenged and last.start < cut)


def needs_base(donor: Log, cut: int) -> bool:
    """Tell whether a restore to ``cut`` needs an earlier backup, as the log ``donor`` may be scavenged after it."""
    if not is_whole(None, donor, cut):
        return True
    safe = find_safe_start(donor) if donor.scavenged else None
    if not safe or cut < safe or safe == read_position(donor):  # a note is written after its scavenge
        return False
    # Just after its point, a scavenge has removed nothing yet. It reports each chunk that it completes.
    reports = donor.find_streams(b"$scavenges", safe, safe + REPORT_BYTES)
    return next((record.position >= cut for record in reports if record.type.endswith(b"Completed")), False)


def list_chunks(base: Log | None, donor: Log, cut: int) -> list[Chunk]:
    """List the chunks that a restore to ``cut`` takes from the log ``donor`` and from its earlier backup ``base``.

    The base still has the events that a later scavenge or redaction erased. So wherever the donor has rewritten a
    chunk, its file is used, unless that scavenge may also have removed events that were visible at the cut.
    """
    donated = [chunk for chunk in donor.chunks if chunk.start < cut]
    seam = find_seam(base, donor)
    older = {chunk.start: chunk for chunk in base.chunks if chunk.end <= seam} if base else {}
    if base and needs_base(donor, cut):
        return [*older.values(), *(chunk for chunk in donated if chunk.start >= seam)]
    chunks = []
    for chunk in donated:
        takes_base = _is_safe_substitute(older.get(chunk.start), chunk)
        chunks.append(older[chunk.start] if takes_base else chunk)
    return chunks


def may_revive(base: Log | None, donor: Log, cut: int) -> bool:
    """Tell whether a restore can bring back erased events, as it takes a rewritten chunk from an earlier backup."""
    if base is None or not needs_base(donor, cut):
        return False
    seam = find_seam(base, donor)
    rewritten = (chunk for chunk in donor.chunks if chunk.end <= seam and chunk.is_rewritten)
    return not all(_is_safe_substitute(base.find_chunk(chunk.start), chunk) for chunk in rewritten)


def _is_safe_substitute(base_chunk: Chunk | None, donor_chunk: Chunk) -> bool:
    """Tell whether a backup's chunk can stand in for the log's: it covers the same range, and has no erased event."""
    if base_chunk is None or (base_chunk.start, base_chunk.end) != (donor_chunk.start, donor_chunk.end):
        return False
    if not donor_chunk.is_rewritten or base_chunk is donor_chunk:
        return True
    return base_chunk.name == donor_chunk.name and read_ends(base_chunk) == read_ends(donor_chunk)
