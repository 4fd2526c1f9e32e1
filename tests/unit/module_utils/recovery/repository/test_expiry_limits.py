# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits of expiry: the last segment, backup, copy and note that must stay."""

from __future__ import annotations

import itertools
import json
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import expiry_plan, layout
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.expiry import expire
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.inventory import read_inventory
from tests.doubles.memory_storage import add_backup, add_segment, connect, count_ticks, format_day, locate, name_epoch
from tests.unit.module_utils.recovery.repository.test_expiry import FIRST_OWN, OTHER_DATABASE, UPLOAD_NOTE, fill

EXPIRY_NOTE = "expiries/0123456789abcdef"


@pytest.mark.parametrize(("end", "stays"), [(2999, False), (3000, True)])
def test_the_segment_that_reaches_the_oldest_backup_stays(end: int, stays: bool) -> None:
    files, _names = fill(range(5))
    add_backup(files, 4.01, database=OTHER_DATABASE, position=5)
    path = add_segment(files, 2500, end, 0)
    expire(connect(files), 2)
    assert (path in files) == stays


@pytest.mark.parametrize(
    ("start", "day", "fields", "is_branch"),
    [
        (1500, 1, {"epoch_number": 4}, False),
        (1500, 1.01, {"epoch_number": 4}, True),
        (1500, 0, {"epoch_number": 5}, True),
        (1500, 0, {"epoch_number": 4, "history_began": count_ticks(0)}, True),
        (0, 0, {"epoch_number": 6}, True),
        (2000, 0, {"epoch_number": 6}, False),
    ],
)
def test_a_backup_replaces_none_while_another_branch_may_need_it(
    start: int, day: float, fields: dict[str, t.Any], is_branch: bool
) -> None:
    files: dict[str, bytes] = {}
    names = [add_backup(files, number, epoch=5) for number in range(3)]
    add_segment(files, start, start + 10, day, epoch_id=name_epoch(9), **fields)
    assert expire(connect(files), 1).backups == ([] if is_branch else names[:1])


@pytest.mark.parametrize(("days", "ages"), [([0, 1, 2, 6], [3, 2, 1, 0]), ([0, 1, 2, 6.1], [2, 1, 0, 0])])
def test_a_jump_of_the_clock_makes_no_backup_older(days: list[float], ages: list[int]) -> None:
    backups = read_inventory(connect(fill(days)[0])).backups
    assert expiry_plan.measure_ages(backups) == [age * expiry_plan.DAY for age in ages]


@pytest.mark.parametrize(
    ("later", "is_new_database"),
    [
        ({"position": 1000}, False),
        ({"position": 999}, True),
        ({"position": 999, "history": f"b@{format_day(1)}"}, False),
        ({"is_empty": True}, True),
    ],
)
def test_an_encrypted_log_is_not_replaced_by_what_may_be_a_new_database(
    later: dict[str, t.Any], is_new_database: bool
) -> None:
    files: dict[str, bytes] = {}
    names = [add_backup(files, 0, database=""), add_backup(files, 1, database="", **later)]
    for day in (2, 3):
        add_backup(files, day, database="", **{**later, "position": 9000})
    expired = expire(connect(files), 1).backups
    assert (names[0] in expired) == (not is_new_database and "history" not in later)
    assert (names[1] in expired) == (not is_new_database or "is_empty" in later)


@pytest.mark.parametrize("doubt", ["unreadable", "vanished"])
def test_nothing_is_planned_while_a_manifest_is_unknown(doubt: str) -> None:
    files, _names = fill(range(5))
    files[locate(b"needless")] = b"needless"
    inventory = read_inventory(connect(files))
    assert expiry_plan.plan_expiry(inventory, [], 1).backups
    assert expiry_plan.list_needless_copies(inventory)
    setattr(inventory, doubt, ["a backup"])
    assert not expiry_plan.plan_expiry(inventory, [], 1).backups
    assert not expiry_plan.list_needless_copies(inventory)


@pytest.mark.parametrize(("last_day", "is_dead"), [(0.9, False), (1, True)])
def test_an_upload_is_not_taken_for_dead_within_a_day(last_day: float, is_dead: bool) -> None:
    files, _names = fill([0, 0.5, last_day])
    files[UPLOAD_NOTE] = json.dumps({"sequence": 0}).encode()
    expire(connect(files), 5)
    assert (UPLOAD_NOTE not in files) == is_dead


@pytest.mark.parametrize("has_expired_backups", [False, True])
@pytest.mark.parametrize(("end", "is_doubted"), [(4999, True), (5000, False)])
def test_a_segment_that_the_first_listing_has_missed_stops_the_expiry(
    end: int, is_doubted: bool, has_expired_backups: bool
) -> None:
    files, _names = fill(range(5))
    if not has_expired_backups:
        add_segment(files, 0, 10, -1)
    listings = itertools.count()

    def reveal(kind: str, directory: str) -> None:
        if (kind, directory) == ("list", layout.SEGMENTS) and next(listings) == 1:
            add_segment(files, 4500, end, 3)

    outcome = expire(connect(files, reveal), 2 if has_expired_backups else 4)
    assert bool(outcome.backups or outcome.segments) != is_doubted
    assert ("two listings differ" in "".join(outcome.warnings)) == is_doubted


def test_a_manifest_that_is_missing_from_the_last_listing_keeps_all_copies() -> None:
    files, names = fill(range(2))
    files[locate(b"needless")] = b"needless"

    def hide(kind: str, _path: str) -> None:
        if kind == "put":
            del files[layout.locate_manifest(names[0])]

    assert expire(connect(files, hide), 1).copies == 0


@pytest.mark.parametrize(
    ("note", "stays"), [(f"{FIRST_OWN}\nend\n", True), ("objects/gone\n", True), ("objects/gone\nend\n", False)]
)
def test_the_note_of_another_expiry_stays_while_it_may_delete_something(note: str, stays: bool) -> None:
    files, _names = fill([0])
    files[EXPIRY_NOTE] = note.encode()
    expire(connect(files), 1)
    assert (EXPIRY_NOTE in files) == stays
    assert FIRST_OWN in files


def test_a_condemned_copy_goes_once_another_one_lasts() -> None:
    files, _names = fill([0])
    other = locate(b"only in backup 1", "bb")
    files |= {EXPIRY_NOTE: f"{FIRST_OWN}\nend\n".encode(), other: b"only in backup 1"}
    expire(connect(files), 1)
    assert {FIRST_OWN, EXPIRY_NOTE, other} & set(files) == {other}
