# SPDX-License-Identifier: GPL-3.0-or-later
"""Each lost voter is banned, or the run is refused. The host esN has the address 10.0.0.N."""

from __future__ import annotations

import functools
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import get_rules
from ansible_collections.eventstore.cluster.plugins.module_utils.database.identity import index_seen_nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import all_machines
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence import banning, replaced
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import scaling
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan as make_plan
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.shut_out import Gap
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import bans
from tests.doubles.sites import look_at
from tests.doubles.steps import make_task

SILENT: t.Any = {"members": [], "has_quorum": False}
FORGETFUL: t.Any = {"members": [], "has_quorum": True}
DONE = banning.Outcome(True, "", "")


@pytest.fixture(autouse=True)
def _apart(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(bans.firewall, "is_reached", lambda _endpoint: False)


@functools.cache
def plan(numbers: str, dns: str = "") -> t.Any:
    given = {"eventstore_version": "26.1.0", **({"eventstore_cluster_dns": dns} if dns else {})}
    return make_plan({f"es{n}": {**given, "eventstore_int_ip": f"10.0.0.{n}"} for n in numbers})


def look(deployed: t.Any, survivors: str, empty: str = "", changes: dict[str, int] | None = None) -> t.Any:
    looks = look_at(deployed, [f"es{n}" for n in survivors])
    for each in looks.values():
        each["nodes"] = [
            {"name": "database", "has_data": True, "running": True, "cluster_size": deployed["cluster_size"]}
        ]
        each["deployed"]["nodes"][0].update(running=True, service="es")
        each["deployed"]["ban_changes"] = changes or {}
        each["deployed"]["shut_out"] = [address for address, count in (changes or {}).items() if count % 2]
    for n in empty:
        node = {"name": "database", "has_data": False, "running": False, "cluster_size": None}
        looks[f"es{n}"] = {"deployed": {"nodes": [], "managers": []}, "nodes": [node]}
    return looks


def make(planned: t.Any, looks: t.Any, host: str = "es2", answer: banning.Outcome = DONE, **options: str) -> t.Any:
    hostvars = {name: {"preflight_look": each} for name, each in looks.items()}
    variables = {"inventory_hostname": host, "preflight_plan": planned, "hostvars": hostvars, **hostvars[host]}
    task: t.Any = make_task({**variables, "ansible_play_hosts_all": list(looks), **options})
    task.call, task.warn = mock.Mock(return_value=answer), mock.Mock()
    return task


def list_sent(task: t.Any) -> dict[str, int]:
    return dict(task.call.call_args.args[3]["changes"])


# -- a lost majority. 3.0.0 has replaced es3 with es4, and has left the seeds of es2 as they were.
AFTER_REPLACE = {"10.0.0.3": 1}


@pytest.mark.parametrize(
    ("inventory", "changes", "options", "expected"),
    [
        pytest.param("256", {}, {}, ["10.0.0.1", "10.0.0.3"], id="the seeds are right"),
        pytest.param("123", {}, {}, [], id="the same addresses"),
        pytest.param("256", AFTER_REPLACE, {}, None, id="the seeds lack es4"),
        pytest.param("235", AFTER_REPLACE, {}, None, id="a new host has the banned address"),
        pytest.param("256", AFTER_REPLACE, {"lost": "10.0.0.4"}, ["10.0.0.1", "10.0.0.4"], id="it is given"),
        pytest.param("256", AFTER_REPLACE, {"destroyed_hosts": "10.0.0.4"}, ["10.0.0.1"], id="it is destroyed"),
        pytest.param("256", AFTER_REPLACE, {"destroyed_hosts": "lost"}, [], id="both are"),
    ],
)
def test_a_lost_majority_is_banned_whole(inventory: str, changes: t.Any, options: t.Any, expected: object) -> None:
    first_new = inventory.replace("2", "")[0]  # the other is outside --limit
    task = make(plan(inventory), look(plan("123"), "2", first_new, changes), **options)
    if expected is None:
        with pytest.raises(TaskFailure, match=r"(?s)may-return.*lost=10\.0\.0\.1,ADDRESS.*destroyed_hosts=lost"):
            bans.give_up(task, SILENT, get_rules("site"))
    else:
        assert bans.give_up(task, SILENT, get_rules("site")) == expected


def test_an_earlier_ban_without_effect_is_not_taken_for_a_lost_voter() -> None:
    looks = look(plan("123"), "2", "5", AFTER_REPLACE)
    looks["es2"]["deployed"]["not_shut_out"] = ["10.0.0.3"]
    with pytest.raises(TaskFailure, match=r"only 10\.0\.0\.1 is known"):
        bans.give_up(make(plan("256"), looks), SILENT, get_rules("site"))


@pytest.mark.parametrize("destroyed", ["10.0.0.3", "lost"])
def test_a_lost_majority_is_not_spared_while_one_of_it_answers(monkeypatch: pytest.MonkeyPatch, destroyed: str) -> None:
    monkeypatch.setattr(bans.firewall, "is_reached", lambda endpoint: endpoint == "10.0.0.3:2113")
    task = make(plan("256"), look(plan("123"), "2", "5"), destroyed_hosts=destroyed)
    with pytest.raises(TaskFailure, match="lost-node-runs"):
        bans.give_up(task, SILENT, get_rules("site"))


def test_with_dns_only_the_operator_knows_the_lost_addresses() -> None:
    task = make(plan("256", "es.example.org"), look(plan("123", "es.example.org"), "2", "56"))
    with pytest.raises(TaskFailure, match="none is known"):
        bans.give_up(task, SILENT, get_rules("site"))
    assert bans.give_up(task, SILENT, get_rules("restore")) == []
    assert "could vote again" in task.warn.call_args.args[0]


def test_no_new_host_goes_on_if_a_survivor_has_not_banned(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bans.findings, "recall_verdict", lambda _plan: mock.Mock(given_up=["10.0.0.1"]))
    looks = look(plan("123"), "2", "5")
    new = make(plan("256"), looks, "es5")
    bans.begin(new)
    with pytest.raises(TaskFailure, match="es2 has not banned"):
        bans.keep(new)
    bans.begin(make(plan("256"), looks))
    assert bans.keep(new)


# -- one lost host


def list_refusals(inventory: str, looks: t.Any) -> list[str]:
    nodes = {f"{host}/database": each["nodes"][0] for host, each in looks.items()}
    return [problem.text for problem in scaling.check_successors(plan(inventory), FORGETFUL, nodes, looks)]


def test_site_starts_no_successor_of_a_voter_that_the_seeds_lack() -> None:
    (refusal,) = list_refusals("125", look(plan("123"), "12", "5", AFTER_REPLACE))
    assert "es5 would vote in place of lost hosts" in refusal
    assert list_refusals("124", look(plan("124"), "12", "4", AFTER_REPLACE)) == []


def test_site_with_a_limit_does_not_erase_an_unbanned_voter_from_the_seeds() -> None:
    (refusal,) = list_refusals("124", look(plan("123"), "1"))
    assert "10.0.0.3 returns" in refusal
    assert list_refusals("124", look(plan("123"), "1", changes=AFTER_REPLACE)) == []


def check_limited(
    looks: t.Any, *, answering: str = "12", remembered: str = "", size: int | None = 3, planned: t.Any = None
) -> list[t.Any]:
    """Make the checks of playbook site for es1, es2 and es4. ``size``: the ClusterSize in a file that es4 has."""
    planned = planned or plan("124")
    looks["es4"]["nodes"][0]["cluster_size"] = size
    members = [
        {
            "name": f"es{n}/database",
            "internal": f"10.0.0.{n}:2113",
            "instance_id": n if n in answering + remembered else None,
            "state": "Follower",
            "es_version": "",
            "asked": n != "3",
            "answers": n in answering,
            "is_alive": n in answering,
        }
        for n in sorted({*"124", *remembered})
    ]
    gossip: t.Any = {"members": members, "has_quorum": bool(answering)}
    found = all_machines.check_all_machines(gossip, planned, {h: {**each, "problems": []} for h, each in looks.items()})
    return found + [each.facts() for each in scaling.check_successors(planned, gossip, index_seen_nodes(looks), looks)]


@pytest.mark.parametrize(("size", "code"), [(None, "cluster-size-unknown"), (3, "may-return")])
def test_a_limit_to_the_successor_of_a_forgotten_voter_is_refused(size: int | None, code: str) -> None:
    (refusal,) = check_limited(look(plan("123"), "", "4"), size=size)
    assert refusal["code"] == code
    assert "without `--limit`" in refusal["hint"]


@pytest.mark.parametrize(("survivors", "remembered"), [("12", ""), ("1", ""), ("1", "3"), ("", "3")])
def test_the_voters_outside_a_limit_count_against_a_successor(survivors: str, remembered: str) -> None:
    (refusal,) = check_limited(look(plan("123"), survivors, "4"), remembered=remembered)
    assert "10.0.0.3 returns" in refusal["text"]


def test_a_limit_may_have_an_empty_voter_that_replaces_no_other() -> None:
    assert check_limited(look(plan("124"), "", "4"), remembered="4") == []  # it has lost its disk
    assert check_limited(look(plan("124"), "1", "4")) == []  # it is among the seeds
    assert check_limited(look(plan("124"), "", "124")) == []  # an earlier batch has started the others
    assert check_limited(look(plan("124"), "", "4"), answering="") == []
    assert check_limited(look(plan("123"), "", "4"), planned=plan("124", "es.example.org")) == []


def test_a_ban_that_is_not_in_force_does_not_count() -> None:
    looks = look(plan("124"), "12", "4", AFTER_REPLACE)
    assert list(replaced.report_hosts(plan("124"), looks)) == []
    looks["es2"]["deployed"]["not_shut_out"] = ["10.0.0.3"]
    (refusal,) = list_refusals("124", looks)
    assert "10.0.0.3 returns" in refusal
    assert [(each.code, each.where) for each in replaced.report_hosts(plan("124"), looks)] == [
        ("ban-not-in-force", "es2")
    ]


@pytest.mark.parametrize(
    ("inventory", "new", "lost", "destroyed", "is_refused"),
    [
        ("125", "5", [], [], True),
        ("125", "5", ["10.0.0.4"], [], False),
        ("125", "5", ["10.0.0.2"], [], True),  # a slip: that is a survivor
        ("125", "5", ["es5"], ["lost"], False),
        ("12456", "56", [], [], False),  # es4 is not inspected, and the cluster grows
    ],
)
def test_scale_asks_for_the_address_that_nobody_knows(
    inventory: str, new: str, lost: list[str], destroyed: list[str], is_refused: bool
) -> None:
    looks = look(plan("123"), "12", new, AFTER_REPLACE)
    assert bool(scaling._check_predecessors(plan(inventory), FORGETFUL, looks, [], lost, destroyed)) == is_refused


@pytest.mark.parametrize(
    "answer", [DONE._replace(gap=Gap(["10.0.0.3"], "nft has failed")), DONE._replace(has_systemd=False)]
)
def test_replace_refuses_a_host_that_cannot_ban_and_site_goes_on(answer: banning.Outcome) -> None:
    task = make(plan("124"), look(plan("123"), "12", "4"), answer=answer, lost="10.0.0.3")
    with pytest.raises(TaskFailure, match=r"(?s)ban-not-in-force.*destroyed_hosts=10\.0\.0\.3"):
        bans.shut_out(task)
    assert bans.keep(make(plan("124"), look(plan("124"), "124", changes=AFTER_REPLACE), answer=answer))


@pytest.mark.parametrize("destroyed", ["10.0.0.3", "lost"])
def test_a_destroyed_host_needs_no_ban(destroyed: str) -> None:
    task = make(plan("124"), look(plan("123"), "12", "4"), lost="10.0.0.3", destroyed_hosts=destroyed)
    assert (bans.shut_out(task), bans.describe(task)) == (None, [])


@pytest.mark.parametrize(("is_leaving", "is_alive"), [(True, True), (True, False), (False, True)])
def test_the_address_of_a_leaving_voter_is_not_banned_while_it_runs(is_leaving: bool, is_alive: bool) -> None:
    planned = {**plan("123"), "hosts": {**plan("123")["hosts"]}}
    planned["hosts"]["es3"] = {**planned["hosts"]["es3"], "leaving": is_leaving}
    member = {"host": "es3", "address": "10.0.0.3:2113", "is_alive": is_alive, "asked": True}
    found = scaling.check_lost_are_dead(t.cast("t.Any", planned), t.cast("t.Any", {"members": [member]}), ["10.0.0.3"])
    assert [problem.code for problem in found] == (["lost-node-runs"] if is_leaving and is_alive else [])


def test_a_dns_name_cannot_be_banned() -> None:
    looks = look(plan("123"), "12", "4")
    with pytest.raises(TaskFailure, match=r"old\.example\.org could vote again"):
        bans.shut_out(make(plan("124"), looks, lost="old.example.org"))
    assert bans.shut_out(make(plan("124"), looks, lost="old.example.org,10.0.0.3"))


# -- lifting


def test_a_ban_is_shown_and_lifted_and_a_host_that_was_down_does_not_spread_it() -> None:
    looks = look(plan("124"), "124", changes=AFTER_REPLACE)
    (line,) = bans.describe(make(plan("124"), looks))
    assert "eventstore.cluster.site -e destroyed_hosts=10.0.0.3`" in line
    bans.keep(task := make(plan("124"), looks, destroyed_hosts="10.0.0.3"))
    assert list_sent(task) == {"10.0.0.3": 2}

    looks |= look(plan("124"), "12", changes=list_sent(task))
    assert replaced.list_banned(looks) == []
    assert [(each.code, each.where) for each in replaced.report_hosts(plan("124"), looks)] == [("ban-left-over", "es4")]
    bans.keep(task := make(plan("124"), looks, "es4"))
    assert list_sent(task) == {"10.0.0.3": 2}
    bans.shut_out(task := make(plan("124"), looks, lost="10.0.0.3"))
    assert list_sent(task) == {"10.0.0.3": 3}


def test_no_ban_is_lifted_for_a_running_node_or_a_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bans.firewall, "is_reached", lambda endpoint: endpoint == "10.0.0.3:2113")
    looks = look(plan("124"), "124", changes=AFTER_REPLACE)
    with pytest.raises(TaskFailure, match="lost-node-runs"):
        bans.keep(task := make(plan("124"), looks, destroyed_hosts="10.0.0.3"))
    task.call.assert_not_called()
    for step in (bans.begin, bans.keep):  # the first comes before any change
        with pytest.raises(ConfigError, match="expected IP addresses"):
            step(make(plan("124"), looks, destroyed_hosts="es3"))


@pytest.mark.parametrize(
    ("deployed", "written"), [("123", [{"GossipSeed": ["10.0.0.1:2113", "10.0.0.4:2113"]}]), ("421", [])]
)
def test_only_the_seeds_are_written(deployed: str, written: object) -> None:
    task = make(plan("124"), look(plan(deployed), "2"))
    task.run_step, task._task.diff = mock.Mock(return_value={"changed": True}), False
    bans.write_seeds(task)
    calls = [call.args[1] for call in task.run_step.call_args_list]
    assert [call["files"][0]["options"] for call in calls if call["exclusive"] is False] == written
