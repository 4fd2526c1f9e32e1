# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of two logs a restore cuts, if they differ in one respect. The wrong one would lose or revive events."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import Point, read_time
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import source_choice, target_choice
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.candidates import Candidate
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored_task import FoundPoint

Fields = dict[str, t.Any]
NOON = read_time("20261218T120000Z") or 0
OLD, RESTORED, PROMOTED = "before-restore-20261218T130000Z", "b@400@20261218T110000Z", "promotion-500@20261218T110000Z"
TIME, POSITION, UNDO = Point(NOON, is_time=True), Point(500, is_time=False), Point(0, is_time=False, aside=OLD)
MISSING, SCAVENGED = "point-not-in-log", "point-scavenged"
ASIDE = {"kind": "aside", "name": f"/data/{OLD}"}
ENDED = {"reaches": False, "progress": [1, 500]}


def offer(*, cut: int = 500, database: str = "orders", **fields: t.Any) -> Fields:
    """Return the offer of a node whose log goes on after the point, which is at position 500."""
    found: Fields = {"kind": "node", "name": "/data", "history": "original", "progress": [1, 900], "epoch": "one"}
    found |= {"last_time": NOON + 100, "reaches": True, "time_before": NOON - 100, "position_before": 450}
    found |= {"proposal": 1, "election_after": [], "base": "", "base_end": 0, "copied_at": 0, "around": ""}
    found |= {"is_whole": True, "may_revive": False, "faults": [], **fields}
    return {**found, "kept": {"end": cut, "database": database, "epochs": {found["epoch"]: 0}}}


def choose(point: Point, *logs: Fields, **asked: str) -> str:
    """Return the host of the chosen log, a to c, or the code of the refusal. The order must not matter."""
    surveys: t.Any = [
        (host, {"offers": [offer(**log)], "unread": [], "ambiguous": [], "histories": [log.get("history", "original")]})
        for host, log in zip("abc", logs)
    ]
    try:
        (host,) = {
            source_choice.choose_source(dict(it), point, **asked).chosen.machine for it in (surveys, surveys[::-1])
        }
    except EventStoreError as refusal:
        return refusal.codes[0]
    return host


RESTORED_LATER = {"history": "c@300@20261218T140000Z", "cut": 300, "position_before": 250, "time_before": NOON - 200}
UNREADABLE = {**ENDED, "history": RESTORED, "epoch": "two", "time_before": NOON - 300, "faults": ["chunk 1 is missing"]}
LESS_WORK = {"base_end": 400}
CASES: dict[str, tuple[Point, list[Fields], str]] = {
    "less work": (TIME, [{}, LESS_WORK], "b"),
    "scavenged": (TIME, [{}, {**LESS_WORK, "is_whole": False}], "a"),
    "all scavenged": (TIME, [{"is_whole": False}], SCAVENGED),
    "revives events": (TIME, [{"faults": ["torn"]}, {**LESS_WORK, "may_revive": True}], "a"),
    "corrupt": (TIME, [{}, {**LESS_WORK, "faults": ["torn"]}], "a"),
    "missed an election": (TIME, [{"progress": [2, 600], "epoch": "two"}, LESS_WORK], "a"),
    "has bytes that an election removed": (TIME, [{"progress": [2, 600]}, {**LESS_WORK, "cut": 501}], "a"),
    "lags": (TIME, [{}, {**LESS_WORK, **ENDED, "cut": 450, "time_before": NOON - 200}], "a"),
    "all lag": (TIME, [ENDED], MISSING),
    "ends with the last tick": (TIME, [{**ENDED, "time_before": NOON - 1}], "a"),
    "is torn after the last tick": (TIME, [{**ENDED, "time_before": NOON - 1, "faults": ["torn"]}], MISSING),
    "idle until a backup": (TIME, [{**ENDED, "kind": "backup", "copied_at": NOON}], "a"),
    "backup of a later history": (
        TIME,
        [{**ENDED, "kind": "backup", "history": "b@500@20261218T130000Z", "copied_at": NOON + 10**11}],
        MISSING,
    ),
    "backup from before": (TIME, [{**ENDED, "kind": "backup", "copied_at": NOON - 1}], MISSING),
    "torn backup": (TIME, [{**ENDED, "kind": "backup", "copied_at": NOON, "faults": ["torn"]}], MISSING),
    "backup of a lagging node": (
        TIME,
        [{**ENDED, "kind": "backup", "copied_at": NOON, "time_before": NOON - 200}, ENDED],
        MISSING,
    ),
    "set aside, and idle until the time": (TIME, [{**ENDED, **ASIDE}, RESTORED_LATER], "a"),
    "set aside, and its successor is corrupt": (TIME, [{**ENDED, **ASIDE}, RESTORED_LATER, UNREADABLE], MISSING),
    "set aside, and nothing later is known": (TIME, [{**ENDED, **ASIDE}], MISSING),
    "other history, written earlier": (TIME, [ENDED, {"history": "b@20261219T000000Z", "time_before": 5}], MISSING),
    "begins later": (TIME, [{"epoch": ""}], MISSING),
    "dropped by a restore": (TIME, [{"history": "b@500@20261219T000000Z", "election_after": [500, NOON]}], MISSING),
    "replaced, with a clock that was ahead": (
        TIME,
        [{"history": RESTORED, "epoch": "two"}, {**ASIDE, "time_before": NOON - 1}],
        "a",
    ),
    "inside a record": (POSITION, [{"around": "450 and 550"}], MISSING),
    "at the end": (POSITION, [{"progress": [1, 500]}], "a"),
    "beyond the end": (POSITION, [{"progress": [1, 499]}, {**ASIDE, "history": RESTORED}], MISSING),
    "short of the position": (POSITION, [{}, {**LESS_WORK, "progress": [1, 499], "cut": 499}], "a"),
    "newer history": (POSITION, [{"history": RESTORED, "epoch": "two"}, {"progress": [9, 9000]}], "a"),
    "database of the nodes": (
        POSITION,
        [{}, {"kind": "backup", "database": "x", "epoch": "x", "last_time": 2 * NOON}],
        "a",
    ),
    "old site at the fork": (POSITION, [{"history": PROMOTED}, LESS_WORK], "b"),
    "old site after the fork": (Point(501, is_time=False), [{"history": PROMOTED}, LESS_WORK], "a"),
    "undo of a lagging node": (UNDO, [{**ASIDE, **LESS_WORK}, {**ASIDE, "cut": 501, "progress": [1, 901]}], "b"),
    "undo of two histories": (UNDO, [ASIDE, {**ASIDE, "history": RESTORED}], MISSING),
    "undo beside another history": (
        UNDO,
        [ASIDE, {**ASIDE, "name": "/data/before-restore-1", "history": RESTORED, "cut": 900, "progress": [2, 900]}],
        "a",
    ),
    "undo of unknown histories": (
        UNDO,
        [
            {**ASIDE, "history": ""},
            {**ASIDE, "name": "/data/before-restore-1", "history": "", "cut": 900, "progress": [2, 900]},
        ],
        "a",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_chosen_log_has_exactly_the_events_of_the_point(case: str) -> None:
    point, logs, expected = CASES[case]
    assert choose(point, *logs) == expected


def test_a_log_that_this_restore_has_written_is_no_source() -> None:
    assert choose(POSITION, {}, {"history": RESTORED, **LESS_WORK}, unfinished=RESTORED) == "a"


@pytest.mark.parametrize(("node", "warnings"), [(ENDED, 0), (ASIDE, 0), (RESTORED_LATER, 1)])
def test_only_a_log_of_the_same_history_shows_that_a_backup_did_not_lag(node: Fields, warnings: int) -> None:
    backup = offer(**ENDED, kind="backup", copied_at=NOON + 5)
    offers = [backup, offer(**node), backup]
    surveys: t.Any = {"a": {"offers": offers, "unread": [], "ambiguous": [], "histories": []}}
    chosen = source_choice.choose_source(surveys, TIME).offer
    assert len(list(target_choice._warn_of_doubts(surveys, TIME, chosen))) == warnings


@pytest.mark.parametrize(
    ("hour", "log", "warnings"),
    [(11, ENDED, 1), (13, ENDED, 0), (11, {}, 0), (11, {**ENDED, "time_before": NOON - 1}, 0)],
)
def test_a_log_that_was_replaced_before_the_time_gets_a_warning(hour: int, log: Fields, warnings: int) -> None:
    """restore_discard may have deleted the log that the cluster had then."""
    offers = [offer(**log, kind="aside", name=f"/data/before-restore-20261218T{hour}0000Z"), offer(**RESTORED_LATER)]
    surveys: t.Any = {"a": {"offers": offers, "unread": [], "ambiguous": [], "histories": []}}
    chosen = source_choice.choose_source(surveys, TIME).offer
    assert len(list(target_choice._warn_of_doubts(surveys, TIME, chosen))) == warnings


@pytest.mark.parametrize(
    ("stored", "is_taken"),
    [
        ({}, True),
        ({"database": "other"}, False),
        ({"time_before": NOON - 100}, False),
        ({"epochs": {"one": 0, "two": 451}}, True),
        ({"epochs": {"one": 0, "two": 450, "three": 900}}, False),  # it branches off before the host's last record
        ({"epochs": {}, "history_began": NOON - 100}, False),
        ({"epochs": {}, "history_began": NOON - 50}, True),  # a restore had replaced the host's log
        ({"epochs": {}, "history_began": NOON - 49}, False),  # a later history has only uploaded these records
    ],
)
def test_the_repository_is_preferred_only_for_later_events_of_the_same_cluster(stored: Fields, is_taken: bool) -> None:
    local = Candidate.parse("a", t.cast("t.Any", offer()))
    found = FoundPoint(database="orders", time_before=NOON - 50, epochs={"one": 0})._replace(**stored)
    assert (found.has_more_than(local) and found.follows(local)) == is_taken


@pytest.mark.parametrize(
    ("restored", "last", "end", "is_in_doubt", "is_refused"),
    [
        ("xx", "x", 500, True, False),
        ("xyx", "x", 400, False, True),
        ("x!", "x", 400, False, False),
        ("x", None, 400, False, False),
        ("", "x", 400, True, False),
        ("", "x", 500, True, True),
        ("", "x", 500, False, False),
    ],
)
def test_a_resumed_restore_keeps_its_last_event(
    restored: str, last: str | None, end: int, is_in_doubt: bool, is_refused: bool
) -> None:
    """Each letter of ``restored`` is the last event of a restored node, and ! is a corrupt node."""
    offers = [offer(history=RESTORED, faults=["torn"] * (event == "!")) for event in restored]
    for each, event in zip(offers, restored):
        each["kept"]["last"] = event
    surveys: t.Any = {"a": {"offers": offers}}
    kept: t.Any = {"last": last, "end": end, "epochs": {"one": 0, "two": 300}}
    assert bool(target_choice.check_same_log(surveys, RESTORED, kept, is_in_doubt=is_in_doubt)) == is_refused


@pytest.mark.parametrize(("end", "is_refused"), [(400, False), (399, True)])
def test_a_restored_node_may_have_scavenged_its_last_event(end: int, is_refused: bool) -> None:
    restored = offer(history=RESTORED)
    restored["kept"]["last"] = "earlier"
    surveys: t.Any = {"a": {"offers": [restored]}}
    kept: t.Any = {"last": "scavenged", "end": end, "epochs": {"zero": 0, "one": 100, "two": 400}}
    assert bool(target_choice.check_same_log(surveys, RESTORED, kept, is_in_doubt=False)) == is_refused
