# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts the wait of an operation includes, and what it tells the operator."""

from __future__ import annotations

import re
import typing as t
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import operation_wait
from tests.doubles.gossip.answers import FROZEN, judge, judge_logs
from tests.doubles.gossip.clusters import (
    HOSTS,
    IN_SYNC,
    NO_REPLICA,
    VOTERS,
    WITHOUT_SECOND,
    ask,
    inspect_hosts,
    make_plan,
)
from tests.doubles.steps import note_absent

STALLED = ("Leader at=9000000", "Follower", "Follower")


@pytest.fixture(autouse=True)
def display(monkeypatch: pytest.MonkeyPatch, tmp_path) -> MagicMock:
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    made = MagicMock()
    monkeypatch.setattr(operation_wait, "Display", lambda: made)
    return made


def wait(
    hosts: list[str], stopping: list[str] | None, states: t.Sequence[str] = IN_SYNC, not_met: str = "", **more: object
) -> dict[str, t.Any]:
    """Return the result, and the hosts that were waited for as ``awaited``."""
    variables = {"ansible_play_hosts_all": hosts, "preflight_playbook": "rolling_restart", **more}
    action = MagicMock(plan=make_plan(), variables=variables, preflight_results=inspect_hosts(), resolve=lambda it: it)
    note_absent(action.plan, t.cast("t.Any", variables.pop("absent", {})))
    gossip = (judge_logs if states == STALLED else judge)(*ask(*states, silence=FROZEN))
    answer = {"not_met": not_met, "ansible_facts": {"es_gossip": gossip}}
    action.run_step = lambda _name, _arguments, make: {**answer, "awaited": sorted(make().awaited)}
    return operation_wait.wait(action, {}, stopping)


@pytest.mark.parametrize(
    ("hosts", "stopping", "absent", "awaited"),
    [
        (["es1"], None, {}, ["es1"]),
        (["es1"], ["es1"], {}, VOTERS),
        (["es2"], ["es2"], {"es2": "hung"}, ["es1", "es3"]),
        (HOSTS, ["es4"], {"es4": "outside"}, VOTERS),
        (HOSTS, HOSTS, {"es4": "outside"}, HOSTS),  # if it is cut off, its turn would fail before those of the voters
        (HOSTS, HOSTS, {"es4": "hung"}, VOTERS),
        (HOSTS, HOSTS, {"es2": "outside"}, ["es1", "es3", "es4"]),
        (HOSTS, ["es1"], {"es2": "hung"}, HOSTS),  # nothing will restart it
        (HOSTS, HOSTS, {"es2": "down"}, HOSTS),  # the play has started it
        (HOSTS, None, {"es2": "hung"}, HOSTS),  # it has had its turn
    ],
)
def test_a_node_is_not_awaited_before_the_restart_that_cures_it(
    hosts: list[str], stopping: list[str] | None, absent: dict[str, str], awaited: list[str]
) -> None:
    assert wait(hosts, stopping, absent=absent)["awaited"] == awaited


def test_an_operator_who_accepts_an_outage_need_not_wait_for_other_voters() -> None:
    assert wait(["es1"], ["es1"], stop_cluster="orders")["awaited"] == ["es1"]


@pytest.mark.parametrize(
    ("states", "stopping", "advice"),
    [
        (NO_REPLICA, HOSTS, ". To continue without es4: the same command with `--limit es1,es2,es3`"),
        (WITHOUT_SECOND, HOSTS, ""),
        (NO_REPLICA, None, ""),
    ],
)
def test_a_limit_is_advised_only_where_it_helps(states: list[str], stopping: list[str] | None, advice: str) -> None:
    assert wait(HOSTS, stopping, states, "too late")["not_met"] == f"too late{advice}"


@pytest.mark.parametrize(
    ("states", "given", "not_met"),
    [
        (STALLED, {}, "no. To restart es2 all the same: the same command with `-e stop_cluster=orders --limit es2`"),
        (STALLED, {"stop_cluster": "orders"}, ""),
        (STALLED, {"stop_cluster": "orders", "preflight_playbook": "patch"}, "no"),
        (("Follower", "Follower", "Follower"), {"stop_cluster": "orders"}, "no"),
    ],
)
def test_a_node_of_a_stalled_cluster_is_restarted_only_with_stop_cluster(
    states: t.Sequence[str], given: dict[str, str], not_met: str
) -> None:
    absent = {"es2": "outside"}
    assert wait(["es2"], ["es2"], states, "no", absent=absent, **given)["not_met"] == not_met


@pytest.mark.parametrize(("stopping", "outside", "is_advised"), [(VOTERS, "es2", True), (["es4"], "es4", False)])
def test_a_stall_excuses_no_stop_that_cannot_cure_it(stopping: list[str], outside: str, is_advised: bool) -> None:
    absent = {outside: "outside"}
    not_met = wait(HOSTS, stopping, STALLED, "no", absent=absent, stop_cluster="orders")["not_met"]
    assert not_met.endswith("--limit es2`") if is_advised else not_met == "no"


def test_each_voter_that_stands_still_gets_the_command_for_its_restart() -> None:
    absent = {"es2": "outside", "es3": "outside"}
    not_met = wait(HOSTS, HOSTS, STALLED, "no", absent=absent)["not_met"]
    assert re.findall(r"stop_cluster=orders --limit (\S+)`", not_met) == ["es2", "es3"]


def test_a_replica_that_is_outside_can_have_its_turn_alone() -> None:
    not_met = wait(HOSTS, HOSTS, NO_REPLICA, "no", absent={"es4": "outside"})["not_met"]
    assert "`--limit es1,es2,es3`" in not_met
    assert not_met.endswith("If a restart may cure es4: the same command with `--limit es4`")


def test_a_hung_node_that_blocks_the_play_gets_the_command_for_its_restart() -> None:
    (problem,) = wait(HOSTS, ["es1"], WITHOUT_SECOND, "too late")["ansible_facts"]["es_gossip"]["problems"]
    assert problem["hint"].endswith("rolling_restart -e rolling_all=orders --limit es2`")


@pytest.mark.parametrize(("states", "warnings"), [(IN_SYNC, []), (NO_REPLICA, ["orders is not healthy (no-answer)"])])
def test_other_problems_are_a_warning(display: MagicMock, states: list[str], warnings: list[str]) -> None:
    wait(VOTERS, None, states)
    assert [call.args[0].partition(",")[0] for call in display.warning.call_args_list] == warnings
