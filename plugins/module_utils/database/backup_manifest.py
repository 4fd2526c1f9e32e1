# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes ``backup.json``, which describes a backup and lists its files."""

from __future__ import annotations

import json
import os
import re
import typing as t
import zlib
from dataclasses import dataclass, field
from pathlib import Path

from ..common.errors import FormatError, blame_file, is_damage
from ..common.untrusted_input import parse_json
from .disk import File
from .log.points import read_time

MANIFEST = "backup.json"
# The layout of a backup. Another one is not read.
FORMAT = 1
_CUT = re.compile(r"cut-\d+-(?:[\w-]*|\w*-for-.*)")
_IMPORT = re.compile(r"import-\d+-[0-9a-f]{8}")
_CLONE = "clone"
# The names of backups in any text, such as a listing with slashes after them, or with the extension of an archive.
_NAME_IN_TEXT = re.compile(r"\d{8}T\d{6}Z-[\w.-]*?\w(?=\.(?:tar|tgz|zip)\b|[^\w.-]|$)")


class BackupName(t.NamedTuple):
    """The name of a backup, ``TIME-NODE``, such as ``20261218T201501Z-es2-database``.

    ``node`` is ``HOST-NAME`` for the copy of a node, ``cut-POSITION-EPOCH-for-CLUSTER`` for a log that was cut at a
    point, ``import-POSITION-EPOCH`` for an imported copy, and ``clone`` for the temporary copy of a clone.
    """

    time: str
    node: str

    @classmethod
    def parse(cls, name: str) -> BackupName:
        """Split a name. Any text is accepted, because an operator's own program can give other names."""
        time, _dash, node = name.partition("-")
        return cls(time, node)

    @classmethod
    def of_node(cls, time: str, node: str) -> BackupName:
        """Name the backup of a node, which is given as ``HOST/NAME``."""
        return cls(time, node.replace("/", "-"))

    @classmethod
    def of_cut(cls, time: str, end: int, epoch_id: str, target: str) -> BackupName:
        """Name a log that is cut for a restore of the cluster ``target``. The same bytes always get the same name."""
        return cls(time, f"cut-{end}-{zlib.crc32(epoch_id.encode()):08x}-for-{target}")

    @classmethod
    def of_import(cls, time: str, end: int, epoch_id: str) -> BackupName:
        """Name an imported log, whose last record was written at ``time``. The same log always gets the same name."""
        return cls(time, f"import-{end}-{zlib.crc32(epoch_id.encode()):08x}")

    @staticmethod
    def find_all(text: str) -> list[str]:
        """Return the names of the backups in the output of a command, the oldest first."""
        return sorted(set(_NAME_IN_TEXT.findall(text)))

    @property
    def ticks(self) -> int | None:
        """The time in the name, in the server's ticks of 100 ns; None if the name has no valid time."""
        return read_time(self.time)

    @property
    def is_cut(self) -> bool:
        """True for a log that a restore has cut at a point."""
        return bool(_CUT.fullmatch(self.node))

    @property
    def is_imported(self) -> bool:
        """True for a backup that was made from an operator's own copy of a data directory."""
        return bool(_IMPORT.fullmatch(self.node))

    @property
    def cut_for(self) -> str:
        """The cluster for whose restore a log was cut; empty if the name has none."""
        return self.node.partition("-for-")[2]

    @property
    def is_derived(self) -> bool:
        """True if a restore or a clone has made this backup for its own use, so that it is no copy of a node."""
        return self.is_cut or self.node == _CLONE

    def __str__(self) -> str:
        """Return the name as the directory of the backup has it."""
        return f"{self.time}-{self.node}" if self.node else self.time


@dataclass
class Backup:
    """A backup; ``position``: up to where its log goes, ``time``: when it was begun, in UTC.

    ``event``: the path and the id of an event that was written right before, empty if none was. ``path``: the directory
    where it is now, which it does not say itself. ``database``: its id, empty if the log is encrypted. ``sequence``:
    its place in the order of its store, 0 for a backup of release 2.0. ``history``: that of the node's data, empty if
    it is not known. ``cut_of``: the backup that was cut or extended to make it, empty for the copy of a node.
    ``is_empty``: no client has written to its log. ``keys``: the master keys of an encrypted log (``keys.py``).
    ``is_checked``: the server's checksums were compared during the copy. ``corrupt``: the files that failed that check.
    """

    cluster: str
    node: str
    version: str
    time: str
    position: int = 0
    epoch: int = -1
    event: str = ""
    files: dict[str, File] = field(default_factory=dict)
    format: int = FORMAT
    path: Path = Path()
    database: str = ""
    sequence: int = 0
    history: str = ""
    cut_of: str = ""
    is_empty: bool = False
    keys: dict[str, str] = field(default_factory=dict)
    is_checked: bool = False
    corrupt: list[str] = field(default_factory=list)

    @property
    def name(self) -> str:
        """The name of the backup, and of its directory once it is finished."""
        return str(BackupName.of_node(self.time, self.node))

    @property
    def is_of_import(self) -> bool:
        """True for an imported log, also after it was cut at a point."""
        return BackupName.parse(self.cut_of or self.name).is_imported

    @property
    def size(self) -> int:
        """The bytes that the files use, without the unused rest of the active chunk."""
        return sum(file.used for file in self.files.values())

    def to_text(self) -> str:
        """Return the content of ``backup.json``. The files come last, so that a listing need not read them."""
        head = {name: value for name, value in vars(self).items() if name not in ("path", "files")}
        return json.dumps({**head, "size": self.size, "files": self.files}, indent=1)


def read(text: str | bytes) -> Backup:
    """Parse the content of ``backup.json``; raise FormatError if it is invalid or names files outside the backup."""
    content = parse_json(text)
    if not isinstance(content, dict) or content.get("format") != FORMAT:
        raise FormatError(f"expected format {FORMAT} of {MANIFEST}")
    try:
        files = {
            str(name): File(int(size), int(used), int(crc32)) for name, (size, used, crc32) in content["files"].items()
        }
        backup = Backup(
            cluster=str(content["cluster"]),
            node=str(content["node"]),
            version=str(content["version"]),
            time=str(content["time"]),
            position=int(content["position"]),
            epoch=int(content["epoch"]),
            event=str(content["event"]),
            files=files,
            database=str(content.get("database", "")),
            sequence=int(content.get("sequence", 0)),
            history=str(content.get("history", "")),
            cut_of=str(content.get("cut_of", "")),
            is_empty=content.get("is_empty") is True,
            is_checked=content.get("is_checked") is True,
            corrupt=[str(name) for name in content.get("corrupt", ())],
            keys={str(number): str(fingerprint) for number, fingerprint in content.get("keys", {}).items()},
        )
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        raise FormatError(f"{MANIFEST} is incomplete: {error!r}") from None
    if any(os.path.isabs(name) or ".." in name.split("/") for name in files):
        raise FormatError(f"{MANIFEST} names files outside of the backup")
    return backup


def load(directory: Path) -> Backup:
    """Read the ``backup.json`` in a directory; raise FileNotFoundError if there is none."""
    backup = read(read_bytes(directory))
    backup.path = directory
    return backup


def read_bytes(directory: Path, length: int = -1) -> bytes:
    """Read the first ``length`` bytes of ``backup.json``, or all. A bad sector raises FormatError."""
    path = directory / MANIFEST
    try:
        with blame_file(path), open(path, "rb") as stream:
            return stream.read(length)
    except OSError as error:
        if is_damage(error):
            raise FormatError(f"{MANIFEST} cannot be read ({error.strerror})", where=str(directory)) from None
        raise
