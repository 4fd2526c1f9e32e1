# SPDX-License-Identifier: GPL-3.0-or-later
"""The one comparison of two logs, its named options, and the names of histories and backups."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import (
    ORIGINAL_HISTORY,
    UNKNOWN_HISTORY,
    CommonEnd,
    EpochStart,
    History,
    Lineage,
    Origin,
    Relation,
    Stamp,
    find_last_promotion,
    is_history_begun_between,
)

A, B, C = EpochStart(0, "a", 1), EpochStart(100, "b", 2), EpochStart(150, "c", 3)
UNKNOWN, UNRELATED = CommonEnd(Relation.UNKNOWN), CommonEnd(Relation.UNRELATED)
PROMOTION = "promotion-900@20261218T120000Z"


def log(end: int, *epochs: EpochStart, database: str = "a", start: int = 0) -> Lineage:
    return Lineage(end, epochs, database, start=start)


def up_to(position: int) -> CommonEnd:
    return CommonEnd(Relation.RELATED, position)


@pytest.mark.parametrize(
    ("one", "expected"),
    [
        pytest.param(log(100, A), True, id="up to the next election"),
        pytest.param(log(300, A, B), True, id="the same"),
        pytest.param(log(0), True, id="empty"),
        pytest.param(log(300), True, id="as long, without an epoch"),
        pytest.param(log(301, A, B), False, id="longer"),
        pytest.param(log(301), False, id="longer, without an epoch"),
        pytest.param(log(200, A, C), False, id="another election"),
        pytest.param(log(120, A), False, id="shorter, but with records past the next election"),
    ],
)
def test_the_beginning_of_a_log_has_no_record_of_its_own(one: Lineage, expected: bool) -> None:
    assert one.is_beginning_of(log(300, A, B)) is expected


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        pytest.param(log(200, A, B), log(300, A, B), up_to(200), id="one lags"),
        pytest.param(log(200, A), log(300, A, B), up_to(100), id="one has missed an election"),
        pytest.param(log(200, A, C), log(300, A, B), up_to(100), id="both have elected"),
        pytest.param(log(200, A, B), log(300, A, B._replace(id="x")), up_to(100), id="two epochs at one position"),
        pytest.param(log(200, A), log(300, EpochStart(0, "z"), database="z"), UNRELATED, id="another database"),
        pytest.param(log(0, database=""), log(300, A), UNRELATED, id="an empty log"),
        pytest.param(log(200, A), log(300, C), UNKNOWN, id="the common epoch is not listed"),
        pytest.param(log(200, A), log(300, C, database="c", start=128), UNKNOWN, id="it is archived"),
        pytest.param(log(200, database=""), log(300, A), UNKNOWN, id="records without an epoch"),
    ],
)
def test_two_logs_agree_until_one_leaves_their_last_common_epoch(
    one: Lineage, other: Lineage, expected: CommonEnd
) -> None:
    assert one.common_end(other) == other.common_end(one) == expected


@pytest.mark.parametrize("corrupt_id", ["x", None])
def test_a_corrupt_id_is_tolerated_only_on_request(corrupt_id: str | None) -> None:
    one, other = log(200, A, B), log(300, A, B._replace(id=corrupt_id))
    assert one.common_end(other) == up_to(100)
    assert one.common_end(other, tolerate_corrupt_ids=True) == up_to(200)


def test_epochs_whose_times_were_not_read_do_not_pass_for_the_same() -> None:
    one, other = log(200, A, EpochStart(100, "b")), log(300, A, EpochStart(100, "x"))
    assert one.common_end(other, tolerate_corrupt_ids=True) == up_to(100)


def test_a_peer_is_trusted_only_on_request_and_only_before_its_epoch() -> None:
    assert log(200, B).common_end(log(300, C)) == UNKNOWN
    assert log(200, B).common_end(log(300, C), trust_other_before_its_epoch=True) == up_to(150)
    assert log(300, C).common_end(log(200, B), trust_other_before_its_epoch=True) == up_to(100)
    assert log(200).common_end(log(300, C), trust_other_before_its_epoch=True) == UNKNOWN


@pytest.mark.parametrize(("has_record", "end"), [(True, 90), (False, 100)])
def test_a_record_in_the_gap_before_the_next_epoch_is_not_common(has_record: bool, end: int) -> None:
    described = Lineage.of_facts(log(300, A, B._replace(gap_start=90)).facts())
    assert log(200, A).common_end(described, has_own_records=lambda _start, _end: has_record) == up_to(end)


def test_an_unknown_history_is_neither_the_same_nor_another() -> None:
    unknown, original = log(1), replace(log(1), history=ORIGINAL_HISTORY)
    assert not unknown.has_same_history(unknown)
    assert not unknown.has_other_history(original)
    assert not original.has_other_history(unknown)
    assert original.has_same_history(original)
    assert original.has_other_history(replace(original, history=History.parse(PROMOTION)))
    assert original.has_other_history(replace(original, database="z"))


@pytest.mark.parametrize(
    ("name", "origin", "fork"),
    [
        ("", Origin.UNKNOWN, None),
        ("unknown", Origin.UNKNOWN, None),
        ("original", Origin.ORIGINAL, None),
        (PROMOTION, Origin.PROMOTION, 900),
        ("night@20261218T120000Z", Origin.RESTORE, None),
        ("log~700@700@20261218T120000Z", Origin.RESTORE, 700),
    ],
)
def test_each_kind_of_history_is_parsed(name: str, origin: Origin, fork: int | None) -> None:
    history = History.parse(name)
    assert (history.origin, history.fork, history.stored) == (origin, fork, name or "unknown")


@pytest.mark.parametrize("meaning", [ORIGINAL_HISTORY, UNKNOWN_HISTORY])
def test_the_caller_says_what_a_missing_marker_means(tmp_path: Path, meaning: History) -> None:
    assert history_marker.read_history(tmp_path, if_unmarked=meaning) == meaning
    history_marker.record("", str(tmp_path), history_marker.make_mark(PROMOTION, "26.1.0"))
    assert history_marker.read_history(tmp_path, if_unmarked=meaning).name == PROMOTION


@pytest.mark.parametrize(
    ("name", "is_cut", "is_derived"),
    [
        ("20261218T140459Z-es2-database", False, False),
        ("20261218T140459Z-es-cut-1-database", False, False),
        ("20261218T140459Z-cut-73418-5e1f00c2-for-orders", True, True),
        ("20261218T140459Z-clone", False, True),
        ("night", False, False),
    ],
)
def test_the_name_of_a_backup_shows_what_has_made_it(name: str, is_cut: bool, is_derived: bool) -> None:
    parsed = BackupName.parse(name)
    assert (str(parsed), parsed.is_cut, parsed.is_derived) == (name, is_cut, is_derived)


def test_epochs_with_other_ids_and_other_times_are_other_elections() -> None:
    one, other = log(200, A, B), log(300, A, EpochStart(100, "x", 9))
    assert one.common_end(other, tolerate_corrupt_ids=True) == up_to(100)


def test_an_unreadable_epoch_is_tolerated_in_either_log() -> None:
    one, other = log(200, A, EpochStart(100, None)), log(300, A, B)
    assert one.common_end(other, tolerate_corrupt_ids=True) == up_to(200)
    assert other.common_end(one, tolerate_corrupt_ids=True) == up_to(200)


@pytest.mark.parametrize(("position", "expected"), [(50, up_to(50)), (100, up_to(100)), (150, UNKNOWN)])
def test_an_unreadable_epoch_of_a_peer_is_not_trusted_beyond_ours(position: int, expected: CommonEnd) -> None:
    assert log(200, B).common_end(log(300, EpochStart(position, None)), trust_other_before_its_epoch=True) == expected


@pytest.mark.parametrize("one", [log(200, A, B), log(50, A)], ids=["before the common epoch", "after the end"])
def test_a_gap_elsewhere_does_not_move_the_common_end(one: Lineage) -> None:
    other = log(300, A, B._replace(gap_start=90))
    assert one.common_end(other, has_own_records=lambda _start, _end: True) == up_to(one.end)


def test_a_gap_counts_as_common_if_the_log_is_not_read() -> None:
    assert log(200, A).common_end(log(300, A, B._replace(gap_start=90))) == up_to(100)


def test_the_description_of_a_log_has_only_what_is_known() -> None:
    facts = log(300, A, B._replace(gap_start=90), EpochStart(150, None)).facts()
    assert (facts["epochs"], facts["gaps"]) == ({"a": 0, "b": 100}, {"b": 90})


def test_the_order_of_the_epochs_in_a_description_does_not_matter() -> None:
    facts = log(300).facts()
    facts["epochs"] = {"b": 100, "a": 0}
    described = Lineage.of_facts(facts)
    assert described.common_end(log(200, A, B)) == up_to(200)
    assert [described.locate_epoch(name) for name in "abc"] == [0, 100, None]


def test_an_unknown_database_is_neither_the_same_nor_another() -> None:
    known = replace(log(1), history=ORIGINAL_HISTORY)
    unknown = replace(known, database="")
    assert not unknown.has_same_history(unknown)
    assert not unknown.has_other_history(known)
    assert not known.has_other_history(unknown)


def test_the_last_promotion_is_the_newest_that_the_nodes_may_have_continued() -> None:
    first, second = History.parse(PROMOTION), History.parse("promotion-800@20261219T120000Z")
    assert find_last_promotion([UNKNOWN_HISTORY], [first, second]) == second
    assert find_last_promotion([UNKNOWN_HISTORY, first], [second]) == first


def test_a_restore_has_no_position_of_a_promotion() -> None:
    assert [History.parse(name).promoted_at for name in (PROMOTION, "log~700@700@20261218T120000Z")] == [900, None]


@pytest.mark.parametrize("fork", [None, 50], ids=["by time", "by position"])
@pytest.mark.parametrize(("record", "epoch", "is_between"), [(40, 49, False), (49, 50, True), (50, 60, False)])
def test_a_restore_leaves_a_hole_only_where_it_began_and_not_in_the_replaced_log(
    fork: int | None, record: int, epoch: int, is_between: bool
) -> None:
    restore, stamps = History(Origin.RESTORE, "night", 50, fork), (Stamp(record, record), Stamp(epoch, epoch))
    assert is_history_begun_between(restore, [ORIGINAL_HISTORY, restore], *stamps) is is_between
    assert not is_history_begun_between(ORIGINAL_HISTORY, [restore], *stamps)
