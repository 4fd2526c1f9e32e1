# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of a scavenge, what the operator has to permit, and which nodes are reported as left out."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import scavenge
from tests.doubles.backup_steps import HOSTS, Play, make_gossip, play

__all__ = ["play"]
DONE = {"outcome": "success"}


def run_all(play: Play, *answers: dict[str, t.Any]) -> list[t.Any]:
    """Run both serial plays while es1 leads, and return the results of the nodes that had a turn."""
    play.set(**make_gossip("es1"))
    play.module.side_effect = [dict(answer) for answer in answers]
    steps = (scavenge.run_unless_leading, scavenge.run_postponed)
    results = [step(play.make_task(host), node="db") for step in steps for host in HOSTS]
    return [result for result in results if not result.get("skipped")]


def list_given(play: Play, option: str) -> list[object]:
    return [call.args[1].get(option) for call in play.module.call_args_list]


@pytest.mark.parametrize(
    ("schedule", "given", "stops", "backs_up"),
    [
        ("daily", {}, False, True),
        ("", {}, False, False),
        ("daily", {"scavenge_backup": "false"}, False, False),
        ("daily", {"scavenge_stop": "true"}, True, False),
    ],
)
def test_a_schedule_on_any_host_means_a_backup_first(play: Play, schedule, given, stops, backs_up) -> None:
    play.hosts, play.hostvars["es2"]["eventstore_backup_schedule"] = ["es1"], schedule
    assert scavenge.decide(play.make_task(**given)) == {"stops": stops, "backs_up": backs_up}


@pytest.mark.parametrize(("state", "was_used"), [("clean", False), ("has-filter", True), ("unreachable", True)])
def test_the_filter_of_a_host_outside_the_limit_counts(play: Play, monkeypatch, state: str, was_used: bool) -> None:
    def call_on(_task: object, host: str, _function: object, indexes: list[str]) -> bool:
        assert indexes == [f"/{host}/index"]
        if host == "es3" and state == "unreachable":
            raise ModuleFailed({"failed": True, "msg": "no route to host"})
        return host == "es3" and state == "has-filter"

    monkeypatch.setattr(host_calls, "call_on", call_on)
    play.hosts = ["es2"]
    play.set(**make_gossip("es1"))
    play.module.side_effect = [dict(DONE)]
    task = play.make_task("es2")
    task.plan["version"] = "26.0.4"
    scavenge.run_unless_leading(task, node="db")
    assert list_given(play, "filter_was_used") == [was_used]


def test_the_leader_comes_last_and_the_later_nodes_follow_the_first_point(play: Play) -> None:
    run_all(play, {"outcome": "skipped"}, DONE, DONE)
    assert list_given(play, "name") == ["es2/db", "es3/db", "es1/db"]
    assert list_given(play, "sync_only") == [False, False, True]
    assert (list_given(play, "data")[0], list_given(play, "index")[0]) == ("/es2/db", "/es2/index")
    for host in HOSTS:
        scavenge.require_all(play.make_task(host))


@pytest.mark.parametrize(
    ("given", "option", "value"),
    [
        ({}, "discard_undeleted", False),
        ({"scavenge_discard_undeleted": "true"}, "discard_undeleted", True),
        ({}, "verify", True),
        ({"scavenge_verify": "false"}, "verify", False),
        ({"eventstore_scavenge_verify": False}, "verify", False),
        ({"eventstore_scavenge_verify": False, "scavenge_verify": "true"}, "verify", True),
        ({"scavenge_every": "2d"}, "every", 48),
        ({"break_lease": "killed"}, "cluster", {"name": "orders", "break_lease": "killed"}),
    ],
)
def test_only_the_operator_turns_a_check_off(play: Play, given: dict[str, object], option: str, value: object) -> None:
    play.set(**given)
    run_all(play, DONE, DONE, DONE)
    assert list_given(play, option) == [value] * 3


@pytest.mark.parametrize(("code", "fails"), [("data-corrupt", False), ("scavenge-repeats-deletion", True)])
def test_the_playbook_goes_on_only_past_a_corrupt_node(play: Play, code: str, fails: bool) -> None:
    result = run_all(play, {"failed": True, "codes": [code], "msg": "refused", "exception": "trace"}, DONE, DONE)[0]
    assert result["failed"] == ("exception" in result) == fails
    if not fails:
        with pytest.raises(ServiceError, match="refused"):
            scavenge.require_all(play.make_task("es2"))


def test_no_node_begins_after_another_was_stopped(play: Play) -> None:
    assert len(run_all(play, {"outcome": "stopped"})) == 1
    scavenge.require_all(play.make_task("es2"))
    with pytest.raises(ServiceError, match=r"The nodes of es1 were not scavenged.*scavenge_every=24"):
        scavenge.require_all(play.make_task("es1"))


def test_the_rehearsal_is_a_dry_run_in_which_only_the_first_node_minds_undone_deletions(play: Play) -> None:
    play.set(**make_gossip("es1"))
    play.module.return_value = {"changed": True}
    assert [scavenge.rehearse(play.make_task(host), node="db")["changed"] for host in HOSTS] == [False] * 3
    assert list_given(play, "discard_undeleted") == [True, False, True]
    assert [call.kwargs for call in play.module.call_args_list] == [{"check": True}] * 3


def test_a_stop_scavenges_nothing(play: Play) -> None:
    scavenge.stop(play.make_task(), node="db")
    assert list_given(play, "state") == ["stopped"]


def test_a_failed_backup_names_its_reason_and_the_way_around_it(play: Play) -> None:
    with pytest.raises(TaskFailure, match=r"Nothing was scavenged.*: disk full\..*scavenge_backup=false"):
        scavenge.refuse_without_backup(play.make_task(ansible_failed_result={"msg": "disk full"}))
