# SPDX-License-Identifier: GPL-3.0-or-later
"""Whose data a promotion sets aside, which log it takes for the best, and who keeps the beginning of the old log."""

from __future__ import annotations

import shutil
import typing as t
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import steps
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.logs import (
    HeldNode,
    compare,
    put_aside,
    survey,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.nodes import FailoverNode
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.sites import divide, list_returned
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.steps import plan_fork
from tests.doubles import logs
from tests.unit.module_utils.recovery.failover.test_steps import CORRUPT, PROMOTED, ask, make, orphan, promoted

LATER, EARLIER = "promotion-500@20261219T000000Z", "promotion-500@20261217T000000Z"
LEADER = promoted("es4", log={"history": PROMOTED, "kept": {"epochs": {"old": 499, "new": 500}}})


def marked(history: str, **given: t.Any) -> FailoverNode:
    return orphan("es1", log={"history": history}, **given)


def unmarked(epochs: dict[str, int] | None) -> FailoverNode:
    return orphan("es1", log={"history": "unknown", "kept": epochs and {"epochs": epochs}})


CASES: dict[str, tuple[FailoverNode, FailoverNode, str]] = {
    "same history": (LEADER, marked(PROMOTED, end=600), ""),
    "same history, not written yet": (LEADER, marked(PROMOTED), ""),
    "empty": (LEADER, orphan("es1", end=0), ""),
    "original and longer": (LEADER, marked("original", end=9000), "es1"),
    "written after a later promotion": (LEADER, marked(LATER, end=501), "es4"),
    "only marked by a later promotion": (LEADER, marked(LATER), "es1"),
    "leads a later promotion": (LEADER, marked(LATER, state="Leader"), "es4"),
    "only marked later, and no leader": (promoted("es4", state="Unknown"), marked(LATER), ""),
    "only marked earlier, and no leader": (promoted("es4", state="Unknown"), marked(EARLIER), "es1"),
    "only marked later, and the leader is of the old site": (make("es2"), marked(LATER), "es1"),
    "unmarked, with the first new epoch": (LEADER, unmarked({"new": 500}), ""),
    "unmarked, with only old epochs": (LEADER, unmarked({"old": 499}), "es1"),
    "unmarked, with another new epoch": (LEADER, unmarked({"other": 500}), "es1"),
    "unmarked and unreadable": (LEADER, unmarked(None), "es1"),
    "unmarked, and nothing was promoted": (make("es2"), unmarked({"other": 0}), ""),
    "from before a restore": (make("es2", log={"history": "night@20261201T000000Z"}), marked("original"), "es1"),
    "only marked in the same second": (
        promoted("es4", state="Unknown"),
        marked(PROMOTED.replace("-500", "-600")),
        "es1",
    ),
    "only marked, and the leader is unmarked": (make("es2", log={"history": "unknown"}), marked(LATER), ""),
    "unmarked, and the leader is unreadable": (
        promoted("es4", log={"history": PROMOTED, "kept": None}),
        unmarked({"new": 500}),
        "es1",
    ),
    "half set aside": (LEADER, orphan("es1", end=0, log={"is_half_aside": True}), "es1"),
    "held and set aside": (LEADER, orphan("es1", end=0, is_held=True, log={"aside": "old"}), "es1"),
    "set aside long ago": (LEADER, orphan("es1", end=0, log={"aside": "old"}), ""),
    "held and empty": (LEADER, orphan("es1", end=0, is_held=True), ""),
    "held and refilled": (LEADER, orphan("es1", is_held=True, log={"aside": "old", "history": PROMOTED}), ""),
}


@pytest.mark.parametrize("case", CASES)
def test_only_data_from_before_the_newest_written_history_are_set_aside(case: str) -> None:
    one, other, expected = CASES[case]
    for nodes in ([one, other], [other, one]):
        assert " ".join(node.host for node in divide(nodes, ()).returning) == expected


@pytest.mark.parametrize(
    ("better", "worse"),
    [
        ({"epoch": 2, "end": 300}, {"epoch": 1, "end": 900}),
        ({"end": 501, "log": CORRUPT, "is_to_vote": False}, {"end": 500}),
        ({"is_to_vote": False}, {"log": CORRUPT}),
        ({}, {"is_to_vote": False}),
        ({"epoch": 2, "log": {"epoch_number": None}}, {"epoch": 1, "end": 900}),
        ({"log": {"epoch_number": 5}}, {"epoch": 2, "end": 900}),
    ],
)
def test_the_best_log_is_the_one_that_an_election_would_choose(
    better: dict[str, t.Any], worse: dict[str, t.Any]
) -> None:
    empty = orphan("es6", end=0, log={"epoch_number": None})
    nodes = [empty, orphan("es5", **worse), orphan("es4", **better)]
    for order in (nodes, nodes[::-1]):
        best = divide(order, ()).best
        assert best
        assert best.host == "es4"


def test_one_new_epoch_among_many_old_ones_keeps_the_data_of_an_unmarked_node() -> None:
    epochs = {f"epoch {position}": position for position in range(501)}  # a set gives them in any order
    leader = promoted("es4", log={"history": PROMOTED, "kept": {"epochs": epochs}})
    assert not divide([leader, unmarked(epochs)], ()).returning


@pytest.mark.parametrize(
    ("leader", "old", "given_up", "is_rewound"),
    [
        ({}, {}, (), True),
        ({}, {}, ("es1",), False),
        ({}, CORRUPT, (), False),
        ({"kept": None}, {}, (), False),
        ({"history": "unknown"}, {"is_half_aside": True}, (), False),
    ],
)
def test_a_returning_node_keeps_a_part_of_its_log_only_if_both_logs_can_be_trusted(
    leader: dict[str, t.Any], old: dict[str, t.Any], given_up: t.Sequence[str], is_rewound: bool
) -> None:
    sites = divide([promoted("es4", log={"history": PROMOTED, **leader}), make("es1", log=old)], given_up)
    assert len(sites.returning) == 1
    assert bool(steps.list_rewound(sites, ask(given_up=given_up))) == is_rewound


def test_a_leader_of_the_old_site_does_not_cost_a_marked_node_its_data() -> None:
    old = make("es2")
    assert divide([old, promoted("es4", state="Unknown"), marked(LATER)], ()).returning == [old]


@pytest.mark.parametrize(
    ("history", "end", "has_returned"), [(PROMOTED, 900, True), ("original", 900, False), ("", 0, False)]
)
def test_set_aside_data_show_a_return_only_from_a_promotion_on(history: str, end: int, has_returned: bool) -> None:
    log = {"history": history, "aside": "before-restore-20261218T140500Z", "aside_history": EARLIER}
    assert bool(list_returned(divide([promoted("es4", end=end, log=log)], ()))) == has_returned


# ----------------------------------------------------------------------------------------------------------------------
# The logs, not the clocks, tell the old data of a returned node from those of an earlier restore.


@pytest.mark.parametrize(("year", "has_returned"), [(2001, True), (2099, False)])
def test_a_wrong_clock_does_not_matter(tmp_path: Path, year: int, has_returned: bool) -> None:
    new = logs.Writer(tmp_path / "db")
    new.elect()
    old = new.fork(tmp_path / "old")
    old.write(b"lost")
    if not has_returned:
        new.elect()  # after a restore
    history = f"promotion-{new.elect()}@20261218T120000Z"
    old.close().rename(new.close() / f"before-restore-{year}0101T000000Z")
    history_marker.record("", str(new.directory), history_marker.make_mark(history, "26.1.0"))
    node = promoted("es5", log=survey(str(tmp_path / "config"), str(new.directory)))
    assert list_returned(divide([node], ())) == [node] * has_returned


def test_names_order_old_data_and_promotions_where_logs_are_unreadable(tmp_path: Path) -> None:
    node = promoted("es5", log={"history": "original", "aside": "before-restore-20990101T000000Z"})
    history = plan_fork(divide([replace(node, file_votes=False)], ()), logs.NOON)["history"]
    assert history.endswith("@20990101T000001Z")
    old = logs.Writer(tmp_path / "db")
    old.elect()
    put_aside(HeldNode(str(tmp_path / "config"), str(old.close()), None, ""), history)
    assert [path.name for path in old.directory.iterdir()] == ["before-restore-20990101T000002Z"]


@pytest.mark.parametrize("is_aside", [False, True])
def test_a_later_copy_of_the_new_log_does_not_hide_the_old_sites_events(tmp_path: Path, is_aside: bool) -> None:
    """As after a killed failback and a manual start, or after start_empty."""
    new = logs.Writer(tmp_path / "db")
    new.elect()
    old = new.fork(tmp_path / "old")
    old.write(b"lost")
    history = f"promotion-{new.elect()}@20261218T120000Z"
    db = new.close()
    history_marker.record("", str(db), history_marker.make_mark(history, "26.1.0"))
    Path(shutil.copytree(db, tmp_path / "copy")).rename(db / "before-restore-20261220T000000Z")
    aside = old.close().rename(db / "before-restore-20261219T000000Z")
    node = promoted("es5", log=survey(str(tmp_path / "config"), str(db)))
    own = compare(str(db), node.log["kept"], is_aside=is_aside)
    assert (own["aside"], own["loss"]["dropped"]["events"]) == (aside.name, 1)
    assert list_returned(divide([node], ())) == [node]
