# SPDX-License-Identifier: GPL-3.0-or-later
"""Records how far the log had grown when its chunks were scavenged, which servers before 22.10 do not.

No record after that position has caused an event to be removed, so a restore to a later point can keep these chunks.
The note has a digest of their GUIDs and checksums, so it is void as soon as another scavenge replaces one. Sizes would
not do: after a restore, a later scavenge can remove the same events again.
"""

from __future__ import annotations

import contextlib
import hashlib
import typing as t
from pathlib import Path

from ..common.errors import FormatError
from ..common.untrusted_input import parse_json
from .chunk_files import read_ends
from .data_directory import ASIDE, SCAVENGED_CHUNKS
from .integrity import last_verification
from .log.reader import Log

_IMPORT = "import"  # an entry like the note itself, for the last imported log that was restored


def note_position(log: Log, ask_leader: t.Callable[[], int | None]) -> None:
    """Record how far the log had grown when its chunks were scavenged, unless the leader's end is unknown.

    A node that is catching up receives chunks that the leader has scavenged by its own, longer log. Both ends are read
    after the digest, so that they also cover a scavenge that is still running.
    """
    digest, leaders_end = _digest_scavenged_chunks(log), ask_leader()
    if leaders_end is not None:
        position = max(leaders_end, Log(log.directory).end)
        last_verification.write_note(log.directory, SCAVENGED_CHUNKS, {"position": position, "digest": digest})


def note_import(db: Path) -> None:
    """Record the end of an imported log that was just restored: its chunks were scavenged before it grew further.

    What es_scavenge has noted stays, because the data that were set aside may still need it.
    """
    with contextlib.suppress(FormatError, OSError):  # without the note, a later restore rebuilds the index
        log = Log(db)
        if log.scavenged:
            entry = {"position": log.end, "digest": _digest_scavenged_chunks(log)}
            last_verification.write_note(db, SCAVENGED_CHUNKS, {**_read_note(db), _IMPORT: entry})


def read_position(log: Log) -> int | None:
    """Return how far a log had grown when its chunks were scavenged; None if no note matches these chunks.

    For data that were set aside, the note is in the data directory above them.
    """
    directory = log.directory.parent if log.directory.name.startswith(ASIDE) else log.directory
    with contextlib.suppress(FormatError, OSError):  # an unreadable note proves nothing
        note = _read_note(directory)
        digest = _digest_scavenged_chunks(log) if note else ""
        for entry in (note, note.get(_IMPORT)):
            if isinstance(entry, dict) and isinstance(entry.get("position"), int) and entry.get("digest") == digest:
                return int(entry["position"])
    return None


def _read_note(db: Path) -> dict[str, object]:
    """Read the note in a data directory; it is empty if it is missing, damaged or of another format."""
    with contextlib.suppress(FormatError):
        note = parse_json(last_verification.read_note(db, SCAVENGED_CHUNKS))
        if isinstance(note, dict) and note.get("format") == last_verification.FORMAT:
            return note
    return {}


@contextlib.contextmanager
def keep_note(db: Path) -> t.Iterator[None]:
    """Update the note of the last scavenge after the block, which replaces chunks by copies with the same records."""
    position = None
    with contextlib.suppress(FormatError, OSError):  # an unreadable log must still be repaired
        position = read_position(Log(db))
    yield
    if position is not None:
        with contextlib.suppress(FormatError, OSError):  # without the note, restore_until uses a backup
            last_verification.write_note(
                db, SCAVENGED_CHUNKS, {"position": position, "digest": _digest_scavenged_chunks(Log(db))}
            )


def _digest_scavenged_chunks(log: Log) -> str:
    """Compute a digest of the headers and footers of all scavenged chunks, which any later scavenge changes."""
    return hashlib.sha256(b"".join(read_ends(chunk) for chunk in log.chunks if chunk.is_scavenged)).hexdigest()
