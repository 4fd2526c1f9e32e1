# SPDX-License-Identifier: GPL-3.0-or-later
"""The name of a restore, ``BACKUP~POINT@FORK@TIME``, which becomes the history of the restored data."""

from __future__ import annotations

import re
import typing as t

_NO_BACKUP = "log"  # stands for the backup in a restore to a point in the nodes' own logs


class RestoreName(t.NamedTuple):
    """What was restored, and when that began. Each part is empty if the name does not have it.

    ``fork``: the position at which the restored log ends. Names from before 2.5.0 and from Windows lack it.
    """

    backup: str = ""
    until: str = ""
    time: str = ""
    fork: int | None = None

    @classmethod
    def parse(cls, history: str) -> RestoreName:
        """Split the name of a history. That of a promotion has a time too; "original" and "unknown" have no parts."""
        target, at, time = history.rpartition("@")
        found = re.fullmatch(r"(.*[^~])@([0-9]{1,18})", target)
        backup, _tilde, until = (found[1] if found else target).partition("~")
        fork = int(found[2]) if found else None
        return cls("" if until and backup == _NO_BACKUP else backup, until, time if at else "", fork)

    @property
    def target(self) -> str:
        """What is restored, as ``BACKUP`` or ``BACKUP~POINT``: the name without its position and its time."""
        return f"{self.backup or _NO_BACKUP}~{self.until}" if self.until else self.backup

    def has_target(self, target: str) -> bool:
        """Tell whether this is a restore of ``target``, whenever it began and wherever its log ends."""
        wanted = str(RestoreName(target, time=self.time))
        # The name of a backup can itself end like a position, if an operator's own program has given it.
        return bool(self.time) and wanted in (str(self._replace(fork=None)), str(self))

    def __str__(self) -> str:
        """Return the name as it is stored, with underscores for blanks and slashes."""
        fork = "" if self.fork is None else f"@{self.fork}"
        return re.sub(r"[\s/]", "_", f"{self.target}{fork}@{self.time}")

    def describe(self) -> str:
        """Say in words what is restored."""
        source = f"backup {self.backup}" if self.backup else "the log"
        return f"{source} up to {self.until}" if self.until else source
