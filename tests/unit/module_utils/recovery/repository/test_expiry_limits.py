# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits of expiry: the last segment, backup, copy and note that must stay."""

from __future__ import annotations

import itertools
import json
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    expiry_plan,
    layout,
    segments,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.expiry import expire
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.inventory import read_inventory
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles.memory_storage import add_backup, add_segment, connect, count_ticks, format_day, locate, name_epoch
from tests.unit.module_utils.recovery.repository.test_expiry import FIRST_OWN, OTHER_DATABASE, UPLOAD_NOTE, fill

if t.TYPE_CHECKING:
    from pathlib import Path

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
            add_segment(files, 5000, 5100, 4)  # a new one, which casts no doubt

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


@pytest.mark.parametrize("upload", ["00", "bb"])
def test_a_condemned_copy_goes_once_another_one_lasts(upload: str) -> None:
    files, _names = fill([0])
    other = locate(b"only in backup 1", upload)
    files |= {EXPIRY_NOTE: f"{FIRST_OWN}\nend\n".encode(), other: b"only in backup 1"}
    expire(connect(files), 1)
    assert {FIRST_OWN, EXPIRY_NOTE, other} & set(files) == {other}


@pytest.mark.parametrize(("days", "age"), [([0, 3], 1), ([0, 30], 0), ([0, 31, 62], 62), ([0, 32, 64], 0)])
def test_a_schedule_takes_two_intervals_of_at_most_a_month(days: list[int], age: int) -> None:
    assert expiry_plan.measure_ages(read_inventory(connect(fill(days)[0])).backups)[0] == age * expiry_plan.DAY


def test_a_backup_without_a_valid_time_replaces_none() -> None:
    files, _names = fill(range(4))
    add_segment(files, 0, 10, 0, epoch_id=name_epoch(9))
    inventory = read_inventory(connect(files))
    inventory.backups[:] = [each._replace(epoch_number=1) for each in inventory.backups]
    inventory.backups[1].backup.time = "unknown"
    inventory.backups[2].backup.corrupt = ["db/chunk-000001.000000"]
    assert expiry_plan.plan_expiry(inventory, segments.list_segments(connect(files)), 1)[:2] == ([], [])


def test_each_database_is_judged_by_its_own_segments() -> None:
    files, names = fill([0, 1])
    add_segment(files, 1500, 1600, 9, epoch_id=name_epoch(9))  # a branch that needs the first backup
    for day, position in ((2, 900), (3, 800), (4, 800)):
        add_backup(files, day, database=OTHER_DATABASE, position=position)
    add_segment(files, 0, 10, 0, database=OTHER_DATABASE)
    outcome = expire(connect(files), 1)
    assert (names[0] in outcome.backups, outcome.segments) == (False, 1)


def test_an_epoch_that_follows_itself_does_not_hang_the_expiry() -> None:
    files, names = fill(range(3))
    add_segment(files, 0, 10, 0, previous_id=name_epoch(0))
    assert expire(connect(files), 1).backups == names[:1]


def test_an_unfinished_segment_stays_as_long_as_the_later_ones() -> None:
    files, _names = fill(range(5))
    old, recent = add_segment(files, 0, 10, 0, size=2), add_segment(files, 5000, 5100, 4, size=2)
    add_segment(files, 0, 20, 0)
    add_segment(files, 5000, 5200, 4)
    expire(connect(files), 2)
    assert (old in files, recent in files) == (False, True)


def test_a_manifest_that_vanishes_while_it_is_read_gives_a_warning() -> None:
    files, names = fill(range(5))

    def hide(kind: str, _path: str) -> None:
        if kind == "get":
            files.pop(layout.locate_manifest(names[0]), None)

    assert "two listings differ" in expire(connect(files, hide), 1).warnings[0]


@pytest.mark.parametrize("partial_listing", [0, 1])
def test_a_copy_that_one_listing_leaves_out_is_still_known_to_be_damaged(partial_listing: int) -> None:
    files, _names = fill([0])
    note, spent = layout.locate_damage_note(FIRST_OWN), layout.locate_damage_note(locate(b"gone"))
    files[note] = files[spent] = b"damaged\n"
    content, listings = files[FIRST_OWN], itertools.count()

    def hide_once(kind: str, directory: str) -> None:
        assert kind != "put"  # there is nothing to announce
        files[FIRST_OWN] = content
        if (kind, directory) == ("list", layout.OBJECTS) and next(listings) == partial_listing:
            del files[FIRST_OWN]

    expire(connect(files, hide_once), 1)
    assert (note in files, spent in files) == (True, False)


def test_an_expiry_that_gives_way_to_an_upload_leaves_no_copy_condemned() -> None:
    files, _names = fill(range(3))

    def begin_upload(kind: str, _path: str) -> None:
        if kind == "put":
            files[UPLOAD_NOTE] = b""

    assert expire(connect(files, begin_upload), 1).copies == 0
    assert not connect(files).read_condemned()


@pytest.mark.parametrize(("backups", "expected"), [(0, []), (3, ["backups", "sync backups", "segments", "objects"])])
def test_a_deleted_manifest_is_off_the_disk_before_its_files_go(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, backups: int, expected: list[str]
) -> None:
    files, steps = fill(range(backups))[0], list[str]()
    add_segment(files, 0, 10, 0)

    def record(kind: str, path: str) -> None:
        if kind == "delete" and not layout.is_note(path):
            steps.append(path.partition("/")[0])

    repository = connect(files, record)
    repository.rclone.settings = Settings(str(tmp_path))
    monkeypatch.setattr(atomic, "sync", lambda path: steps.append(f"sync {path.name}"))
    expire(repository, 1)
    assert steps == expected


def test_an_unfinished_segment_goes_if_any_expiring_one_is_later_in_both_position_and_time() -> None:
    files, _names = fill(range(5))
    unfinished = add_segment(files, 10, 15, 0, size=2)
    for start, day in ((0, 0), (10, 0), (20, -1)):
        add_segment(files, start, start + 10, day)
    expire(connect(files), 2)
    assert unfinished not in files
