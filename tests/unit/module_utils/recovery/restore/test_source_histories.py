# SPDX-License-Identifier: GPL-3.0-or-later
"""Which log a restore cuts when earlier restores, promotions and imports have left several histories."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import SECOND, Point
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import source_choice
from tests.unit.module_utils.recovery.restore.test_source_rules import (
    ASIDE,
    ENDED,
    LESS_WORK,
    MISSING,
    NOON,
    OLD,
    POSITION,
    PROMOTED,
    RESTORED,
    RESTORED_LATER,
    SCAVENGED,
    TIME,
    UNDO,
    UNREADABLE,
    Fields,
    offer,
)

BACKUP: Fields = {"kind": "backup", "name": "20261218T130000Z-es1-database"}
IMPORT: Fields = {"kind": "backup", "name": "20261218T130000Z-import-900-5e1f00c2"}
LONGER: Fields = {"cut": 900, "progress": [2, 900]}
DIVERGED: Fields = {"epoch": "two", "progress": [2, 900]}
FOREIGN: Fields = {"database": "other", "epoch": "other"}
LAGGING: Fields = {**ENDED, "time_before": NOON - 200}
UNKNOWN: Fields = {"history": ""}
NEWER: Fields = {"history": RESTORED}
NEW_SITE: Fields = {"history": PROMOTED}
TORN: Fields = {"faults": ["torn"]}
ON_A: Fields = {"host": "a"}
ON_B: Fields = {"host": "b"}
LATER_ASIDE: Fields = {**ASIDE, "name": "/data/before-restore-20261218T130005Z"}
IDLE: list[Fields] = [{**ENDED, **ASIDE}, RESTORED_LATER]
AFTER_FORK, OF_NOON = Point(501, is_time=False), "b@500@20261218T120000Z"


def survey(*logs: Fields) -> t.Any:
    """Return the surveys of logs with the labels a to d. Each is on the host of that name, unless it has a ``host``."""
    surveys: Fields = {}
    for label, log in zip("abcd", logs):
        found = offer(**log, label=label, machine=log.get("host", label))
        found["kept"]["epochs"] = log.get("epochs", found["kept"]["epochs"])
        host = surveys.setdefault(found["machine"], {"offers": [], "unread": [], "ambiguous": [], "histories": []})
        host["offers"].append(found)
        host["histories"].append(found["history"])
    return surveys


def choose(point: Point, surveys: source_choice.Surveys, named: str = "") -> object:
    """Return the label of the chosen log, or the code of the refusal."""
    try:
        return source_choice.choose_source(surveys, point, named=named).offer.get("label")
    except ServiceError as refusal:
        return refusal.codes[0]


CASES: dict[str, tuple[Point, list[Fields], str]] = {
    "undo: another host has another name": (UNDO, [ASIDE, LATER_ASIDE | LONGER], "b"),
    "undo: the same node has a later directory": (UNDO, [ASIDE, LATER_ASIDE | LONGER | ON_A], "a"),
    "undo: another node has two directories": (
        UNDO,
        [ASIDE, LATER_ASIDE | LONGER, {**ASIDE, **ON_B, "name": "/data/before-restore-20261217T000000Z"}],
        "b",
    ),
    "undo: interrupted before the leader": (UNDO, [ASIDE, LONGER], "b"),
    "undo: one of two nodes has no data": (UNDO, [ASIDE, ASIDE, ON_B, LONGER], "d"),
    "undo: only a follower was restored": (UNDO, [ASIDE, RESTORED_LATER | ON_A, LONGER], "c"),
    "undo: the nodes went on in that history": (UNDO, [ASIDE, LONGER | ON_A], "a"),
    "undo: a node of an unknown history": (UNDO, [ASIDE | UNKNOWN, LONGER | UNKNOWN], "a"),
    "undo: a restored node is longer": (UNDO, [ASIDE, LONGER | NEWER], "a"),
    "undo: one of three is of another history": (UNDO, [ASIDE, ASIDE | NEWER, ASIDE], MISSING),
    "undo: a backup is longer": (UNDO, [ASIDE, LONGER | BACKUP], "a"),
    "promotion of another database": (AFTER_FORK, [{}, {**NEW_SITE, **FOREIGN, "last_time": 5}], "a"),
    "promotion that no node has followed": (AFTER_FORK, [{}, NEW_SITE | BACKUP | DIVERGED], "a"),
    "new site had elected": (TIME, [{**NEW_SITE, **LAGGING, "epoch": "two", "epochs": {"two": 500}}, {}], MISSING),
    "new site had not elected": (TIME, [NEW_SITE | LAGGING, {}], "b"),
    "new site begins later": (TIME, [{**NEW_SITE, "time_before": -1, "epoch": "", "epochs": {}}, {}], "b"),
    "new site is torn after the time": (TIME, [NEW_SITE | TORN, {}], "b"),
    "new site is torn before the time": (TIME, [NEW_SITE | LAGGING | TORN, {}], MISSING),
    "new site has one intact log": (TIME, [NEW_SITE | LAGGING | TORN, NEW_SITE | LAGGING, {}], "c"),
    "import of another database": (TIME, [{}, {**IMPORT, **FOREIGN, "time_before": NOON - 5}], "a"),
    "import of this database": (TIME, [LAGGING, IMPORT], "b"),
    "backup of a former database": (TIME, [LAGGING, BACKUP | FOREIGN], "b"),
    "node named like an import": (TIME, [LAGGING, {**FOREIGN, "name": f"/{IMPORT['name']}"}], "b"),
    "set aside for a new database": (TIME, [IDLE[0], {**FOREIGN, "epoch": "", "time_before": -1}], "a"),
    "restore of another database": (TIME, [{"time_before": NOON - 5}, NEWER | FOREIGN], "a"),
    "replaced, as only one of two later logs shows": (
        TIME,
        [{"time_before": NOON - 5}, NEWER, {**NEWER, **DIVERGED, "time_before": NOON - 50}],
        "c",
    ),
    "unknown histories may differ": (TIME, [ENDED | UNKNOWN, {**UNKNOWN, "time_before": 5}], MISSING),
    "restored at that time": (TIME, [{**ENDED, **BACKUP, "history": OF_NOON, "copied_at": NOON}], "a"),
    "idle: a corrupt log of its history": (TIME, [*IDLE, {**UNREADABLE, "history": "original"}], "a"),
    "idle: a corrupt successor began later": (TIME, [*IDLE, {**UNREADABLE, "history": "d@20261218T120001Z"}], "a"),
    "idle: a corrupt successor began then": (TIME, [*IDLE, {**UNREADABLE, "history": OF_NOON}], MISSING),
    "idle: one of two successors is corrupt": (
        TIME,
        [*IDLE, {**UNREADABLE, "faults": []}, {**UNREADABLE, "history": OF_NOON}],
        MISSING,
    ),
    "idle: a corrupt predecessor": (TIME, [IDLE[0] | NEWER, IDLE[1], {**UNREADABLE, "history": "original"}], "a"),
    "idle: the successor wrote nothing": (TIME, [*IDLE, {**UNREADABLE, "faults": []}], "a"),
    "idle: the successor is torn later": (TIME, [*IDLE, {**UNREADABLE, "reaches": True, "position_before": 5}], "a"),
    "a corrupt time moves the cut": (TIME, [{}, {**TORN, "cut": 450, "progress": [1, 999]}], "a"),
    "a corrupt log has the last election": (TIME, [{}, DIVERGED | TORN], "b"),
    "a stale node of another database": (POSITION, [{}, {**FOREIGN, "last_time": 5}], "a"),
    "a backup is ahead of the nodes": (POSITION, [{"progress": [1, 499]}, BACKUP], "b"),
    "a backup of an unknown history": (POSITION, [UNKNOWN, BACKUP | UNKNOWN | DIVERGED], "a"),
    "a backup of a history that no node runs": (POSITION, [{}, BACKUP | NEWER | DIVERGED], "a"),
    "a set-aside log of the running history": (POSITION, [{}, ASIDE | DIVERGED], "a"),
    "a node has missed the last restore": (
        POSITION,
        [NEWER, ASIDE | NEWER, {**DIVERGED, **ON_B, "history": "c@400@20261218T100000Z"}],
        "c",
    ),
    "a stale node has a newer backup": (POSITION, [NEWER | LESS_WORK, BACKUP | NEWER, DIVERGED | ON_B], "a"),
    "set aside for unknown data": (POSITION, [NEWER | LESS_WORK, ASIDE | NEWER, DIVERGED | UNKNOWN | ON_B], "a"),
    "set aside within a history": (POSITION, [NEWER | LESS_WORK, ASIDE | NEWER | ON_A, DIVERGED], "a"),
    "no history is known": (POSITION, [UNKNOWN, {**UNKNOWN, **DIVERGED, "last_time": 5}], "a"),
    "one history is known": (POSITION, [{**NEWER, "last_time": 5}, UNKNOWN | DIVERGED], "a"),
}


@pytest.mark.parametrize("case", CASES)
def test_the_log_of_the_right_history_is_chosen_in_any_order_of_hosts(case: str) -> None:
    point, logs, expected = CASES[case]
    surveys = survey(*logs)
    assert choose(point, surveys) == choose(point, dict(reversed(surveys.items()))) == expected


def test_a_backup_of_the_old_site_is_used_only_if_it_is_named() -> None:
    surveys = survey(NEW_SITE | LAGGING | TORN, BACKUP)
    assert (choose(TIME, surveys), choose(TIME, surveys, BACKUP["name"])) == (MISSING, "b")


def test_the_cut_gets_the_highest_proposal_of_its_database_even_from_a_log_that_is_passed_over() -> None:
    surveys = survey({}, {**LAGGING, "proposal": 7}, {**LAGGING, **FOREIGN, "proposal": 9})
    assert source_choice.choose_source(surveys, TIME).offer["proposal"] == 7


@pytest.mark.parametrize(("log", "listed"), [({}, "none"), (ASIDE, OLD)])
def test_a_mistyped_directory_is_refused_with_those_that_exist(log: Fields, listed: str) -> None:
    with pytest.raises(ServiceError, match=f"that have one are: {listed}") as refusal:
        source_choice.choose_source(survey(log), Point(0, is_time=False, aside="before-restore-1"))
    assert "backup_name" not in str(refusal.value)


@pytest.mark.parametrize(
    ("logs", "expected"),
    [
        ([ASIDE], "a"),
        ([ENDED | ASIDE], None),
        ([ASIDE, {}], None),
        ([BACKUP, ASIDE], "b"),
        ([{}, ASIDE | LONGER], "b"),
        ([{}, BACKUP | LONGER], None),
        ([ASIDE, BACKUP | LONGER], "b"),
        ([ASIDE, NEWER | LONGER], "a"),
        ([ASIDE, DIVERGED], "a"),
    ],
)
def test_events_after_the_cut_that_no_node_has_are_found(logs: list[Fields], expected: str | None) -> None:
    surveys = survey(*logs)
    found = source_choice.find_continuation(surveys, surveys["a"]["offers"][0])
    assert (found.get("label") if found else None) == expected


def test_the_time_in_the_name_of_a_directory_is_refused_if_its_log_goes_on() -> None:
    surveys, time = survey(ASIDE, NEWER), NOON + 3600 * SECOND
    own, other = source_choice.collect_offers(surveys)
    with pytest.raises(ConfigError, match="accepted writes after it"):
        source_choice.refuse_time_of_name(surveys, Point(time, is_time=True), own)
    source_choice.refuse_time_of_name(surveys, Point(time + 1, is_time=True), own)
    source_choice.refuse_time_of_name(surveys, Point(time, is_time=False), own)
    source_choice.refuse_time_of_name(surveys, Point(time, is_time=True), other)


@pytest.mark.parametrize(
    ("code", "point", "hours"),
    [(MISSING, TIME, [12]), (SCAVENGED, TIME, [12, 11]), (MISSING, POSITION, []), ("other", TIME, [])],
)
def test_only_the_backups_next_to_a_time_are_downloaded(code: str, point: Point, hours: list[int]) -> None:
    offsite = {f"20261218T{hour}0000Z-es1-database": hour for hour in (13, 12, 11, 10)}
    local: list[str] = []
    while name := source_choice.pick_download([code], point, [*offsite, "renamed"], local):
        assert name not in local
        local.append(name)
    assert [offsite[name] for name in local] == hours


@pytest.mark.parametrize(("logs", "expected"), [([NEWER, LAGGING], "a"), ([LAGGING, NEWER], "b")])
def test_a_clock_that_stepped_back_in_a_replaced_history_hinders_no_restore(logs: list[Fields], expected: str) -> None:
    surveys = survey(*logs)
    surveys["a"]["ambiguous"] = [{"history": "original", "name": OLD, "problem": "the clock has stepped back"}]
    assert choose(TIME, surveys) == expected
