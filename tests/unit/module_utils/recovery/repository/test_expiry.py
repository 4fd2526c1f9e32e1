# SPDX-License-Identifier: GPL-3.0-or-later
"""What expires from a repository, and what stays whatever happens."""

from __future__ import annotations

import dataclasses
import itertools
import json
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    aftercare,
    expiry_plan,
    layout,
    segments,
    storage,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.expiry import expire
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.inventory import read_inventory
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.rclone import Rclone
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import (
    Settings,
    read_variables,
)
from tests.doubles import backup_repository
from tests.doubles.database import back_up
from tests.doubles.memory_storage import (
    add_backup,
    add_segment,
    connect,
    count_ticks,
    format_day,
    list_broken_backups,
    locate,
    name_epoch,
)

if t.TYPE_CHECKING:
    from pathlib import Path

OTHER_DATABASE = "0b0b0b0b-0000-4000-8000-000000000000"
UPLOAD_NOTE = "uploads/es2-database.0123456789abcdef"
FIRST_OWN = locate(b"only in backup 1")


class Killed(BaseException):
    """Ends a run as a signal does."""


def fill(days):
    files = {}
    return files, [add_backup(files, day) for day in days]


def list_names(files):
    return {path.partition("/")[2] for path in files if path.startswith("backups/")}


def test_the_backup_that_begins_the_period_stays_and_a_second_run_deletes_nothing():
    files, names = fill(range(7))
    outcome = expire(connect(files), 3)
    assert (outcome.backups, outcome.copies, outcome.warnings) == (names[:3], 3, [])
    assert list_names(files) == set(names[3:])
    assert len(files) == 4 + 5  # the manifests, their own chunks and the shared one
    before = dict(files)
    expire(connect(files), 3)
    assert files == before


@pytest.mark.parametrize(
    ("days", "expired"),
    [
        ([0, 7, 14, 21, 28], 3),  # weekly
        ([0, 1, 2, 3650], 0),  # the clock jumps ahead
        ([0, 1, 2, 3650, 3651], 0),
        ([0, 3650, 2, 3], 0),
        ([0, 1, -3650, 3], 0),
        ([0, -3650, 2, -3648, 4], 0),  # one of two hosts is behind
        ([0, 3651, 2, 3653], 0),
        ([0, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7], 0),
        ([0, 3650], 0),
        ([-3650, 1, 3652], 0),
    ],
)
def test_age_does_not_follow_a_wrong_clock(days, expired):
    files, names = fill(days)
    assert expire(connect(files), 4).backups == names[:expired]


@pytest.mark.parametrize(
    "later",
    [{"database": OTHER_DATABASE}, {"history": f"restore-{format_day(2)}"}, {"position": 5}, {"is_empty": True}],
)
def test_the_last_backup_of_a_log_stays_for_ever(later):
    files, names = fill([0, 1])
    for day in range(2, 9):
        add_backup(files, day, **later)
    expire(connect(files), 2)
    assert list_names(files) & set(names) == {names[1]}
    assert not list_broken_backups(files)


@pytest.mark.parametrize("fault", ["missing", "short", "damaged", "condemned", "corrupt"])
def test_only_an_intact_backup_replaces_another(fault):
    files, names = fill([0])
    add_backup(files, 1, corrupt=["db/chunk-000001.000000"] if fault == "corrupt" else [])
    add_backup(files, 2)
    path = locate(b"only in backup 2")
    if fault == "missing":
        del files[path]
    elif fault == "short":
        files[path] = b"only"
    elif fault == "damaged":
        files[layout.locate_damage_note(path)] = b"damaged\n"
    elif fault == "condemned":
        files["expiries/ab"] = f"{path}\nend\n".encode()
    before = dict(files)
    [warning] = expire(connect(files), 1).warnings
    assert f"from {names[0]} on are kept" in warning
    assert files == before


def test_an_unreadable_manifest_stops_everything():
    files, names = fill(range(6))
    files[f"backups/{names[4]}"] = files[f"backups/{names[4]}"][:-9]
    add_segment(files, 0, 10, 0)
    before = dict(files)
    [warning] = expire(connect(files), 1).warnings
    assert f"Restore or delete backups/{names[4]}" in warning
    assert files == before


@pytest.mark.parametrize("number", range(4))
def test_a_listing_that_leaves_out_a_manifest_costs_that_backup_nothing(number):
    files, names = fill(range(6))
    path = f"backups/{names[4]}"
    content, listings = files[path], itertools.count()

    def hide_once(kind, directory):
        files[path] = content
        if (kind, directory) == ("list", "backups") and next(listings) == number:
            del files[path]

    outcome = expire(connect(files, hide_once), 2)
    assert next(listings) > number
    assert not list_broken_backups({**files, path: content})
    assert number > 1 or not outcome.backups


def test_the_number_of_days_is_optional_and_at_least_one():
    variables = {"eventstore_backup_repository": "/backups", "eventstore_backup_encryption": False}
    assert read_variables(variables).keep_days is None
    assert read_variables({**variables, "eventstore_backup_keep_days": "30"}).keep_days == 30
    for wrong in (0, -1, True, 1.5, "30h"):
        with pytest.raises(ConfigError, match="whole number of days"):
            read_variables({**variables, "eventstore_backup_keep_days": wrong})


def test_without_any_manifest_no_copy_is_deleted():
    files = {FIRST_OWN: b"only in backup 1"}
    assert expire(connect(files), 1).copies == 0
    assert FIRST_OWN in files


def test_a_bucket_that_refuses_deletions_gives_a_warning():
    def refuse(kind, _path):
        if kind == "delete":
            raise StorageError("AccessDenied")

    files, _names = fill(range(6))
    before = dict(files)
    [warning] = expire(connect(files, refuse), 1).warnings
    assert "AccessDenied" in warning
    assert files == before


def test_a_bucket_that_ignores_the_deletion_of_a_manifest_keeps_its_files(monkeypatch):
    files, _names = fill(range(6))
    repository, deleted = connect(files), []
    monkeypatch.setattr(repository.rclone, "delete", deleted.extend)
    assert "still lists a deleted manifest" in expire(repository, 1).warnings[0]
    assert all(path.startswith("backups/") for path in deleted)


def test_killed_at_any_request_every_backup_is_whole_and_the_next_run_finishes():
    start, _names = fill(range(5))
    add_segment(start, 0, 10, 0)
    finished = dict(start)
    requests = []
    expire(connect(finished, lambda *request: requests.append(request)), 2)
    for number in range(len(requests)):
        files, count = dict(start), itertools.count()

        def kill(_kind, _path, count=count, number=number):
            if next(count) == number:
                raise Killed

        with pytest.raises(Killed):
            expire(connect(files, kill), 2)
        assert not list_broken_backups(files)
        expire(connect(files), 2)
        assert files == finished


def test_a_running_upload_keeps_all_copies_and_a_dead_one_for_one_more_run():
    files, _names = fill(range(5))
    files[UPLOAD_NOTE] = json.dumps({"sequence": 3}).encode()
    expire(connect(files), 2)
    assert {FIRST_OWN, UPLOAD_NOTE} <= set(files)
    files[UPLOAD_NOTE] = json.dumps({"sequence": 2}).encode()
    expire(connect(files), 2)
    assert FIRST_OWN in files
    expire(connect(files), 2)
    assert FIRST_OWN not in files


@pytest.mark.parametrize("has_ended", [False, True])
def test_an_upload_that_begins_just_before_the_note_of_the_expiry_keeps_its_copies(has_ended):
    files, names = fill(range(5))
    manifest = files[f"backups/{names[0]}"]

    def begin(kind, _path):
        if kind == "put":
            files.update({f"backups/{names[0]}": manifest} if has_ended else {UPLOAD_NOTE: b""})

    expire(connect(files, begin), 2)
    assert FIRST_OWN in files


def test_a_damaged_copy_goes_only_after_its_replacement_and_a_second_intact_one_stays():
    files, _names = fill([0])
    note = layout.locate_damage_note(FIRST_OWN)
    files.update({note: b"damaged\n", locate(b"shared", "bb"): b"shared", "expiries/0123456789abcdef": b""})
    assert expire(connect(files), 1).copies == 0
    files[locate(b"only in backup 1", "bb")] = b"only in backup 1"
    expected = set(files) - {FIRST_OWN, note}
    expire(connect(files), 1)
    assert set(files) == expected


def test_segments_expire_up_to_the_oldest_backup_of_their_database():
    files, _names = fill(range(5))
    paths = [add_segment(files, start, start + 400, 0) for start in range(0, 6000, 400)]
    other = add_segment(files, 0, 10, 0, database=OTHER_DATABASE)
    assert expire(connect(files), 2).segments == 7
    assert {path for path in files if path.startswith("segments/")} == {*paths[7:], other}


def test_what_a_killed_upload_has_left_expires_with_the_segments_of_its_time():
    def add_remains(start, end, day, **fields):
        whole, torn = (add_segment(files, start, end, day, size=size, **fields) for size in (1, 2))
        files[f"{whole}.part"] = files.pop(whole)
        return {f"{whole}.part", torn}

    files, _names = fill(range(5))
    old = add_remains(400, 700, 0) | add_remains(2400, 2800, 1)
    staying = add_remains(2800, 2900, 1) | add_remains(5000, 5100, 4)
    staying |= add_remains(400, 700, 4, epoch_id=name_epoch(9))  # the first upload after a restore to an early point
    staying |= add_remains(400, 700, 0, database=OTHER_DATABASE)
    files["segments/notes.part"] = b"the operator's"
    expire(connect(files), 2)
    assert old <= set(files)

    add_segment(files, 400, 2800, 1)
    assert expire(connect(files), 2).segments == 1
    assert {path for path in files if path.startswith("segments/")} == {*staying, "segments/notes.part"}


@backup_repository.needs_rclone
def test_an_encrypted_file_that_a_kill_has_cut_anywhere_is_found_and_deleted(tmp_path):
    repository = backup_repository.create(tmp_path)
    paths = []
    for size in (0, 20, 40, 60):  # rclone's header has 32 bytes, and the checksum of a block 16
        paths.append(f"{add_segment({}, 0, 10, 0, size=100)}.part")
        stored = repository.rclone.locate(paths[-1])
        stored.parent.mkdir(parents=True, exist_ok=True)
        stored.write_bytes(bytes(size))
    complete, unfinished = segments.list_uploads(repository)
    assert (complete, sorted(each.path for each in unfinished)) == ([], sorted(paths))
    repository.rclone.delete(paths)
    assert not list(stored.parent.iterdir())


@backup_repository.needs_rclone
def test_a_killed_rclone_leaves_no_name_that_an_expiry_does_not_know(tmp_path):
    def kill_once_begun():
        if any(objects.glob("*")):
            raise Killed

    files = Rclone(dataclasses.replace(backup_repository.make_settings(tmp_path), bandwidth="1K"), "orders")
    objects, files.keep_alive = files.locate(FIRST_OWN).parent, kill_once_begun
    with pytest.raises(Killed):
        files.write(FIRST_OWN, bytes(1024 * 1024))
    assert list(objects.iterdir()) == [files.locate(FIRST_OWN)]


def test_no_remote_is_written_in_place():
    """SMB gives a file its full size first. After a kill, later backups would take it for complete."""
    assert (
        Rclone(Settings("share:backups", {"share": {"type": "smb"}}), "orders").environment["RCLONE_INPLACE"] == "false"
    )


def test_a_restored_branch_without_a_backup_keeps_the_backup_and_segments_that_lead_to_it():
    files, _names = fill(range(5))
    add_segment(files, 1000, 1500, 0.5)
    branch = {"epoch_id": name_epoch(9), "previous_id": name_epoch(0), "epoch_position": 1500}
    add_segment(files, 1500, 1600, -100, history_began=count_ticks(4.5), **branch)
    before = dict(files)
    expire(connect(files), 2)
    assert files == before


def test_a_later_backup_with_a_shorter_log_keeps_the_segments_after_it():
    files, _names = fill(range(5))
    add_backup(files, 5, position=1200, history=f"restore-{format_day(5)}")
    needed = add_segment(files, 1200, 1500, 0.5)
    expire(connect(files), 2)
    assert needed in files


@pytest.mark.slow
@backup_repository.needs_rclone
def test_expiry_after_an_upload_to_an_encrypted_repository(tmp_path):
    filled = backup_repository.fill(tmp_path, backups=2)
    filled.database.write(100)
    upload.upload_backup(filled.repository, back_up(filled.database.path, tmp_path / "backups", "20261203T023000Z"))
    root = tmp_path / "repository" / "orders"
    before = set(root.glob("objects/*"))
    assert aftercare.run(filled.repository, filled.database.path) == []
    assert len(list(root.glob("backups/*"))) == 3
    limited = storage.open_repository(dataclasses.replace(filled.repository.rclone.settings, keep_days=1), "orders")
    assert aftercare.run(limited, filled.database.path) == []
    assert sorted(path.name[:8] for path in root.glob("backups/*")) == ["20261202", "20261203"]
    needed = {stored.sha256 for found in limited.read_manifests() for stored in found.objects.values()}
    assert {path.name[:64] for path in root.glob("objects/*")} == needed
    assert len(needed) < len(before)


# ----------------------------------------------------------------------------------------------------------------------
# The limits of expiry: the last segment, backup, copy and note that must stay.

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


# ----------------------------------------------------------------------------------------------------------------------
# An expiry deletes nothing that only seems to be its own.


def test_the_operators_own_files_stay_and_hold_nothing_up():
    own = {
        "uploads/invoice.pdf": b"%PDF",
        "uploads/2026/dump.db": b"",
        "damaged/chunk-000007.000000": b"kept for the support",
        "expiries/list.txt": b"end\n",
    }
    files = dict(own)
    for day in range(5):
        add_backup(files, day)
    expire(connect(files), 2)
    assert own.items() <= files.items()
    assert locate(b"only in backup 1") not in files


def test_a_new_encrypted_database_does_not_replace_the_old_one_when_it_outgrows_it():
    files, names = {}, []
    for day, position in enumerate([1000, 2000, 10, 1500, 3000, 4000, 5000, 6000]):
        names.append(add_backup(files, day, database="", position=position, sequence=day + 1))
    outcome = expire(connect(files), 2)
    assert (outcome.backups, outcome.warnings) == ([names[0], *names[3:5]], [])
    assert expire(connect(files), 2).backups == []


def test_a_clone_does_not_expire_what_the_original_has_written_since():
    files = {}
    add_backup(files, 0)
    fork = {"epoch_number": 1, "epoch_id": name_epoch(1), "previous_id": name_epoch(0), "epoch_position": 1000}
    add_segment(files, 1000, 9000, 1, history_began=count_ticks(0.5), **fork)
    for day in range(1, 5):
        add_backup(files, day, epoch=1, history=f"restore-{format_day(0.5)}", position=9000)
    original = {add_segment(files, 1000, 1100, 0.9), add_segment(files, 1100, 1200, 4)}
    expire(connect(files), 2)
    assert original <= set(files)


def test_the_files_of_manifests_that_were_moved_away_stay_for_the_whole_period():
    files = {locate(b"of a lost manifest"): b"of a lost manifest"}
    for day in range(4):
        assert locate(b"of a lost manifest") in files
        add_backup(files, day)
        expire(connect(files), 3)
    assert locate(b"of a lost manifest") not in files
