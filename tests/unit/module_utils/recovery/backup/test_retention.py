# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backups retention keeps although later ones exist, as seen in the directory."""

from __future__ import annotations

import os
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import retention, store
from tests.doubles.database import TABLE, Database, back_up


class Stored(t.NamedTuple):
    """A backup, made on the day of its number. ``corrupt``: the files that have failed a check, None if it has not."""

    position: int = 100
    history: str = "original"
    corrupt: t.Sequence[str] | None = None
    is_extra: bool = False
    cut_of: str = ""
    database: str = "one"


class Case(t.NamedTuple):
    """``left``: the numbers of the backups that must remain. ``made``: that of the new one, by default the last."""

    backups: t.Sequence[Stored]
    left: t.Sequence[int]
    keep: int = 1
    made: int = 0


def format_day(number: int) -> str:
    return f"202612{number:02}T000000Z"


GOOD, EXTRA = Stored(), Stored(is_extra=True)
BAD_A, BAD_B, BAD_BOTH = (Stored(corrupt=files) for files in (["db/a"], ["db/b"], ["db/a", "db/b"]))
OF_2_2 = Stored(history="")
CASES = {
    "the newest are kept": Case([GOOD] * 4, [3, 4], keep=2),
    "0 keeps one": Case([GOOD] * 3, [3], keep=0),
    "the new one stays wherever it is sorted": Case([GOOD] * 3, [1, 3], made=1),
    "failed ones do not count": Case([GOOD, GOOD, BAD_A, GOOD], [2, 3, 4], keep=2),
    "extra ones do not count": Case([GOOD, GOOD, GOOD, EXTRA, EXTRA], [2, 3, 4, 5], keep=2),
    "the same damage replaces": Case([BAD_A, BAD_A], [2]),
    "less damage replaces": Case([BAD_BOTH, BAD_A], [2]),
    "other damage does not replace": Case([BAD_A, BAD_B], [1, 2]),
    "more damage does not replace": Case([BAD_A, BAD_BOTH], [1, 2]),
    "unknown damage does not replace": Case([BAD_A, Stored(corrupt=[])], [1, 2]),
    "a log that is one byte shorter does not replace": Case([GOOD, Stored(99)], [1, 2]),
    "a cut replaces nothing": Case([GOOD, Stored(cut_of="1-n"), Stored(99)], [1, 3]),
    "a cut displaces none": Case([GOOD, GOOD, GOOD, Stored(cut_of="1-n")], [2, 3, 4], keep=2),
    "a failed one replaces no cut": Case([BAD_A._replace(cut_of="0-n"), BAD_A], [1, 2]),
    "another database does not replace": Case([GOOD, Stored(database="two")], [1, 2]),
    "another history does not replace": Case([GOOD, Stored(history="b@20261101T000000Z")], [1, 2]),
    "an unknown history replaces": Case([GOOD, OF_2_2], [2]),
    "cuts alone stay": Case([Stored(cut_of="0-n")] * 2, [1, 2]),
    "no history, restored earlier": Case([OF_2_2, Stored(history="b@20261101T000000Z")], [2]),
    "no history, restored in the same second": Case([OF_2_2, Stored(history=f"b@{format_day(1)}")], [1, 2]),
}


@pytest.mark.parametrize("name", CASES)
def test_retention(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    case, backups = CASES[name], store.Store(str(tmp_path), "orders")
    for number, stored in enumerate(case.backups, start=1):
        backup = Backup("orders", "n", "24.10.4", format_day(number), history=stored.history, cut_of=stored.cut_of)
        backup.sequence, backup.position, backup.database = number, stored.position, stored.database
        (backups.path / backup.name).mkdir(parents=True)
        (backups.path / backup.name / "backup.json").write_text(backup.to_text())
        if stored.corrupt is not None:
            backups.note_failure(backup.name, stored.corrupt)
        if stored.is_extra:
            backups.note(backup.name, store.EXTRA)
    retention.apply(backups, case.keep, f"{format_day(case.made or len(case.backups))}-n")
    left = sorted(path.name for path in backups.path.glob("[!.]*"))
    assert left == [f"{format_day(number)}-n" for number in case.left]


# ----------------------------------------------------------------------------------------------------------------------
# Retention while another program, such as rsync, reads an old backup.


@pytest.mark.parametrize("name", ["db/chunk-000000.000000", f"index/{TABLE}"])
def test_a_backup_that_is_being_read_keeps_its_name_and_hinders_no_new_one(tmp_path: Path, name: str) -> None:
    database = Database(tmp_path / "data")
    database.write(1500)
    database.add_table()
    first, second = (back_up(database.path, tmp_path / "backups", time) for time in "12")
    backups = store.Store(str(tmp_path / "backups"), "orders")
    with (first.path / name).open("rb") as read, subprocess.Popen(["/bin/sleep", "60"], stdin=read) as reader:
        try:
            assert retention.apply(backups, 1, second.name).removed == []
            assert (first.path / name).exists()
            third = back_up(database.path, tmp_path / "backups", "3")
        finally:
            reader.kill()
    retention.apply(backups, 1, third.name)
    assert os.listdir(backups.path) == [third.name]
