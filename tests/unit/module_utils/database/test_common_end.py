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
