# SPDX-License-Identifier: GPL-3.0-or-later
"""The name of a log that a backup of the repository and the segments after it make up."""

from __future__ import annotations

import re
import typing as t

_NAME = re.compile(r"(\d{8}T\d{6}Z)-log-(\d{1,18})-([0-9a-f]{8})-after-(.+)")
EPOCH_DIGITS = 8


class LogName(t.NamedTuple):
    """``TIME-log-END-EPOCH-after-BACKUP``, which backup_name takes like the name of a backup.

    ``time``: of the last segment. ``end``: the position at which the log ends. ``epoch``: the beginning of the ID of
    the epoch in force there. The name always means the same bytes, so an interrupted restore can go on with it.
    """

    time: str
    end: int
    epoch: str
    backup: str

    @classmethod
    def parse(cls, name: str) -> LogName | None:
        """Split the name of a log; None for any other name, such as that of a backup."""
        found = _NAME.fullmatch(name)
        return cls(found[1], int(found[2]), found[3], found[4]) if found else None

    @classmethod
    def find_backup(cls, name: str) -> str:
        """Return the name of the backup with which a log begins. The name of a backup is returned as it is."""
        log = cls.parse(name)
        return log.backup if log else name

    def __str__(self) -> str:
        """Return the name as it is typed and stored."""
        return f"{self.time}-log-{self.end}-{self.epoch}-after-{self.backup}"
