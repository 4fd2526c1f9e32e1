# SPDX-License-Identifier: GPL-3.0-or-later
"""The names in a cluster's repository. Nothing there is overwritten, so no failed write can destroy a good file."""

from __future__ import annotations

import re
import secrets
import typing as t

FORMAT = 1
# States the format, and the ID that tells this repository from another at the same place.
# If it cannot be decrypted, the passphrase is wrong.
MARKER = "repository.json"
# rclone appends this to the name of each encrypted file, and leaves the names readable otherwise.
ENCRYPTED_SUFFIX = ".bin"
OBJECTS = "objects"  # SHA256.RUN: a copy of the content of a file
BACKUPS = "backups"  # NAME: the manifest of a backup
DAMAGED = "damaged"  # NAME: says that the copy or the segment of this name has failed a check
UPLOADS = "uploads"  # RUN: says that an upload is running, so that no object may be deleted
EXPIRIES = "expiries"  # RUN: the paths that an expiry is about to delete, on which no upload may rely
PROBES = "probes"  # RUN: a file by which playbook site proves that a host can write and read
SEGMENTS = "segments"  # the log since the backups
CLAIMS = "claims"  # which of several competing logs is the current one; see competition.py
_COPY = re.compile(rf"{OBJECTS}/([0-9a-f]{{64}})\.[0-9a-f]+")
_NOTE = re.compile(
    rf"(?:{UPLOADS}/[^/]+\.|{EXPIRIES}/)[0-9a-f]{{16}}|{DAMAGED}/(?:[0-9a-f]{{64}}|\d{{16}}(?:-\d+){{4}})\.[0-9a-f]+"
)


class Copy(t.NamedTuple):
    """One stored copy of some content. A copy that is shorter than the content is left by an interrupted upload."""

    path: str
    sha256: str
    size: int
    is_damaged: bool = False
    is_archived: bool = False

    def is_intact(self, size: int) -> bool:
        """Tell whether a restore can rely on this copy of a content that has this size."""
        return self.size == size and not (self.is_damaged or self.is_archived)


def make_run_id() -> str:
    """Return a name for an upload or an expiry that no other run has."""
    return secrets.token_hex(8)


def locate_copy(sha256: str, run_id: str) -> str:
    """Return the path under which an upload stores some content."""
    return f"{OBJECTS}/{sha256}.{run_id}"


def parse_copy(path: str, size: int) -> Copy | None:
    """Describe a listed file; None if its name is not that of a copy."""
    found = _COPY.fullmatch(path)
    return Copy(path, found[1], size) if found else None


def locate_damage_note(path: str) -> str:
    """Return the path of the note which says that a copy or a segment is damaged."""
    return f"{DAMAGED}/{path.rpartition('/')[2]}"


def is_note(path: str) -> bool:
    """Tell whether a path is that of a note of an upload, an expiry or damage. Other files are the operator's."""
    return bool(_NOTE.fullmatch(path))


def locate_manifest(name: str) -> str:
    """Return the path of the manifest of a backup."""
    return f"{BACKUPS}/{name}"
