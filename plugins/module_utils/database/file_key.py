# SPDX-License-Identifier: GPL-3.0-or-later
"""Names a file of a node or of a backup, wherever its log and its index are."""

from __future__ import annotations

import typing as t
from pathlib import Path

from .move_aside import DB, INDEX


class FileKey(t.NamedTuple):
    """The file ``name`` in the directory of the log (``part`` is DB) or of the index (INDEX).

    Manifests, journals and blueprints store ``str(key)``, such as ``db/epoch.chk``.
    """

    part: str
    name: str

    @classmethod
    def parse(cls, stored: str) -> FileKey:
        """Return the key that was stored as PART/NAME."""
        part, _slash, name = stored.partition("/")
        return cls(part, name)

    def __str__(self) -> str:
        """Return the stored form, PART/NAME."""
        return f"{self.part}/{self.name}"

    @property
    def is_log(self) -> bool:
        """Whether the file is in the directory of the log: a chunk, a checkpoint or a note."""
        return self.part == DB

    @property
    def is_index(self) -> bool:
        """Whether the file is in the directory of the index."""
        return self.part == INDEX

    def locate(self, directories: t.Mapping[str, Path]) -> Path:
        """Return the path of the file, given the directories of a log and its index."""
        return directories[self.part] / self.name
