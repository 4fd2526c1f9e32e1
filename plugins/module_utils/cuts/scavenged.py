# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Records how far the log had grown when its chunks were scavenged, which servers before 22.10 do not.

No record after that position has caused an event to be removed, so a restore to a later point can keep these chunks.
The note has a digest of their sizes, so it is void as soon as another scavenge removes a record.
"""

from __future__ import annotations

import contextlib
import hashlib
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.database import ASIDE, SCAVENGED_CHUNKS
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.integrity import record
from ansible_collections.eventstore.cluster.plugins.module_utils.log.chunks import FOOTER_BYTES, read_ends
from ansible_collections.eventstore.cluster.plugins.module_utils.log.reading import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.untrusted_input import parse_json

_MD5_BYTES = 16


def note_position(log: Log, ask_leader: t.Callable[[], int | None]) -> None:
    """Write the note, unless the end of the leader's log is unknown.

    A node that is catching up receives chunks that the leader has scavenged by its own, longer log. Both ends are read
    after the digest, so that they also cover a scavenge that is still running.
    """
    digest, leaders_end = _digest(log), ask_leader()
    if leaders_end is not None:
        position = max(leaders_end, Log(log.directory).end)
        record.write_note(log.directory, SCAVENGED_CHUNKS, {"position": position, "digest": digest})


def read_position(log: Log) -> int | None:
    """Return the position in the note if it describes this log. The note stays in place when data are set aside."""
    directory = log.directory.parent if log.directory.name.startswith(ASIDE) else log.directory
    with contextlib.suppress(FormatError, OSError, KeyError, TypeError):
        note = parse_json(record.read_note(directory, SCAVENGED_CHUNKS))
        if note["format"] == record.FORMAT and isinstance(note["position"], int) and note["digest"] == _digest(log):
            return note["position"]
    return None


def _digest(log: Log) -> str:
    """Leave out each file's GUID and MD5, which differ in the equal copy that a repair takes from a peer."""
    scavenged = (chunk for chunk in log.chunks if chunk.is_scavenged)
    sizes = (b"%d-%d:%b" % (it.start, it.end, read_ends(it)[-FOOTER_BYTES:-_MD5_BYTES]) for it in scavenged)
    return hashlib.sha256(b"".join(sizes)).hexdigest()


__all__ = ["note_position", "read_position"]
