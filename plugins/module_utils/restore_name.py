# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The name of a restore, ``BACKUP~POINT@TIME``, which becomes the history of the restored data."""

from __future__ import annotations

import re
import typing as t

_NO_BACKUP = "log"  # stands for the backup in a restore to a point in the nodes' own logs


class RestoreName(t.NamedTuple):
    """What was restored, and when that began. Each part is empty if the name does not have it."""

    backup: str = ""
    until: str = ""
    time: str = ""

    @classmethod
    def parse(cls, history: str) -> RestoreName:
        """Split a history. That of a promotion has a time too, and that of data never restored has no parts."""
        target, at, time = history.rpartition("@")
        backup, _tilde, until = target.partition("~")
        return cls("" if until and backup == _NO_BACKUP else backup, until, time if at else "")

    @property
    def target(self) -> str:
        """The name without its time."""
        return f"{self.backup or _NO_BACKUP}~{self.until}" if self.until else self.backup

    def __str__(self) -> str:
        return re.sub(r"[\s/]", "_", f"{self.target}@{self.time}")

    def describe(self) -> str:
        """Say in words what is restored."""
        source = f"backup {self.backup}" if self.backup else "the log"
        return f"{source} up to {self.until}" if self.until else source


__all__ = ["RestoreName"]
