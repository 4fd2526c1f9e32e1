# SPDX-License-Identifier: GPL-3.0-or-later
"""The manifest of a backup in a repository, in lines that a shell can read.

The first line has the fields of ``backup.json`` as JSON. Each file follows as ``SHA256 SIZE USED CRC32 FINGERPRINT
PATH``. The last line is ``end`` and the SHA-256 of all before it.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import typing as t
from dataclasses import dataclass, field

from ...common.errors import FormatError
from ...common.untrusted_input import parse_json
from ...database import backup_manifest
from ...database.disk import File
from ...database.lineage import History

NO_FINGERPRINT = "-"
_ENDS_BYTES = 128
_LINE = re.compile(r"([0-9a-f]{64}) (\d+) (\d+) (\d+) (\S+) ((?:db|index)/\w[\w.-]*)", re.ASCII)


class StoredFile(t.NamedTuple):
    """The SHA-256 of the used bytes of a file, and the fingerprint by which a later upload recognises the file."""

    sha256: str
    fingerprint: str = NO_FINGERPRINT


class LogTimes(t.NamedTuple):
    """The ticks of a log's first record, last epoch, last record, and first epoch since a restore; 0 if unknown."""

    created: int = 0
    elected: int = 0
    ended: int = 0
    restored: int = 0


@dataclass
class Manifest:
    """A backup, and the content of each of its files. The epoch is the last one in its log, if that can be read."""

    backup: backup_manifest.Backup
    objects: dict[str, StoredFile] = field(default_factory=dict)
    epoch_id: str = ""
    epoch_number: int = -1
    size: int = 0  # the bytes that the files use, also where a listing has left the files out
    times: LogTimes = field(default_factory=LogTimes)
    rank: int | None = None  # not stored: stands in for the beginning of a history that is unknown or was given up

    @property
    def history_began(self) -> int:
        """The ticks of the last restore or promotion before this backup, as segments state them."""
        return History.parse(self.backup.history).began if self.rank is None else self.rank

    def to_bytes(self) -> bytes:
        """Return the manifest as it is stored."""
        head = json.loads(self.backup.to_text())
        del head["files"]
        if any(self.times):
            head["times"] = self.times
        lines = [json.dumps({**head, "epoch_id": self.epoch_id, "epoch_number": self.epoch_number})]
        for path, file in sorted(self.backup.files.items()):
            stored = self.objects[path]
            lines.append(f"{stored.sha256} {file.size} {file.used} {file.crc32} {stored.fingerprint} {path}")
        body = "".join(f"{line}\n" for line in lines).encode()
        return body + _make_last_line(body)


def make_sort_key(backup: backup_manifest.Backup) -> tuple[int, str, int, str]:
    """Order the backups of a repository by their numbers. Imports that continue no backup have only their dates."""
    is_apart = not backup.sequence and backup_manifest.BackupName.parse(backup.name).is_imported
    return backup.sequence, backup.time if is_apart else "", backup.position, backup.name


def _make_last_line(body: bytes) -> bytes:
    """Return the line which proves that a manifest is complete and unchanged."""
    return f"end {hashlib.sha256(body).hexdigest()}\n".encode()


def parse(content: bytes, *, with_files: bool = True) -> Manifest:
    """Read a stored manifest; raise FormatError if it is incomplete, damaged or of another format."""
    body = content[: -len(_make_last_line(b""))]
    if not body or content != body + _make_last_line(body):
        raise FormatError("the manifest is incomplete or corrupt")
    first, _newline, rest = body.partition(b"\n")
    head = parse_json(first)
    try:
        backup = backup_manifest.read(json.dumps({**head, "files": {}}))
        manifest = Manifest(backup, {}, str(head["epoch_id"]), int(head["epoch_number"]), int(head["size"]))
        manifest.times = LogTimes(*map(int, head.get("times", ())))
    except (KeyError, TypeError, ValueError) as error:
        raise FormatError(f"the first line of the manifest is incomplete: {error!r}") from None
    for line in rest.decode("utf-8", "replace").splitlines() if with_files else ():
        found = _LINE.fullmatch(line)
        if not found:
            raise FormatError(f"expected a file of a backup in the manifest, found {line[:200]!r}")
        sha256, size, used, crc32, mark, path = found.groups()
        backup.files[path] = File(int(size), int(used), int(crc32))
        manifest.objects[path] = StoredFile(sha256, mark)
    return manifest


def fingerprint(descriptor: int) -> str:
    """Identify a complete chunk or index table by its size and its ends, which have the server's ID and checksum."""
    size = os.fstat(descriptor).st_size
    ends = os.pread(descriptor, _ENDS_BYTES, 0) + os.pread(descriptor, _ENDS_BYTES, max(0, size - _ENDS_BYTES))
    return hashlib.sha256(f"{size} ".encode() + ends).hexdigest()[:32]
