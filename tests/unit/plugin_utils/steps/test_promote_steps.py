# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook promote reads from the answers of the nodes and from preflight, and for what it waits."""

from __future__ import annotations

import functools
import json
import typing as t
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import ClusterInfo, Member
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView, Target, View
from ansible_collections.eventstore.cluster.plugins.module_utils.common import wait
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks.peers import check_cluster_dns
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import (
    catch_up,
    logs,
    machines,
    nodes,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.sites import Sites
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.steps import Request
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import Hold
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import service_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import promote, report, summary
from tests.doubles import sites as two_sites
from tests.doubles.sites import FIRST, SECOND, look_at
from tests.doubles.steps import make_task
from tests.unit.module_utils.recovery.failover.test_steps import (
    CORRUPT,
    HEALTHY,
    ORPHANS,
    TWO_SITES,
    make,
    orphan,
    promoted,
    stop,
)

SWAPPED = {"es1": "ReadOnlyReplica", "es2": "Leader", "es3": "Follower", "es4": "Follower"}
ROLES = {"es1": False, "es2": True, "es3": True, "es4": True}


@functools.cache
def encode_sites(voters: tuple[str, ...], **variables: t.Hashable) -> tuple[str, str]:
    """Plan and deploy each inventory once, as that takes longer than a test."""
    plan = two_sites.plan_sites(voters, **variables)
    return json.dumps(plan), json.dumps(look_at(plan, FIRST + SECOND))


def plan_sites(voters: tuple[str, ...], **variables: t.Hashable) -> t.Any:
    return json.loads(encode_sites(voters, **variables)[0])


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """The pauses of all waits, each of which counts as 10 s and takes no time."""
    pauses: list[float] = []
    monkeypatch.setattr(
        wait, "time", SimpleNamespace(monotonic=lambda: 10 * len(pauses), process_time=float, sleep=pauses.append)
    )
    return pauses


def locate(host: str, port: int = 2113) -> Endpoint:
    return Endpoint(f"10.0.0.{host[2:]}", port)


def sweep(states: t.Mapping[str, str], *, silent: t.Collection[str] = (), **of_es4: t.Any) -> ClusterView:
    """Return the answers of nodes that all list each other in these states."""
    listed = []
    for host, state in states.items():
        log = {"writer_checkpoint": 900, "epoch_id": "second", **(of_es4 if host == "es4" else {})}
        tcp, http = locate(host, 1112), locate(host)
        listed.append(Member(host, "2026-12-18T14:05:00Z", state, True, tcp, 0, tcp, 0, http, http, **log))
    views = []
    for host, state in states.items():
        gossip = None if host in silent else ClusterInfo(server=locate(host), members=tuple(listed))
        answer: t.Any = None
        views.append(View(Target(locate(host), host, host), answer, gossip, "", "", 0, state if gossip else "", ""))
    return ClusterView(views, 3)


@pytest.mark.parametrize(
    ("cluster", "lacks"),
    [
        (sweep(SWAPPED), []),
        (sweep(SWAPPED, writer_checkpoint=800), ["es4 lacks 100 B"]),
        (sweep(SWAPPED, epoch_id="first"), ["es4 lacks the leader's epoch"]),
        (sweep({**SWAPPED, "es4": "ReadOnlyReplica"}), ["es4 is ReadOnlyReplica, and is to be a voter"]),
        (sweep(SWAPPED, silent=["es1"]), ["es1 is silent, and is to be a replica"]),
        (sweep({**SWAPPED, "es2": "PreLeader"}), ["no leader has a majority"]),
    ],
)
def test_the_next_step_waits_for_the_role_the_epoch_and_the_log(cluster: ClusterView, lacks: list[str]) -> None:
    assert catch_up.list_stragglers(cluster, ROLES, 900) == lacks


def test_a_wait_lasts_while_a_log_grows_and_no_longer() -> None:
    told: list[str] = []
    positions = iter([*range(0, 900, 100)])
    catch_up.await_log(
        lambda: sweep(SWAPPED, writer_checkpoint=next(positions, 900)), ROLES, patience_s=1e-9, tell=told.append
    )
    assert told[-1] == "es4 lacks 100 B"
    with pytest.raises(ServiceError, match="no node has come nearer to the leader: es4 lacks 400 B"):
        catch_up.await_log(lambda: sweep(SWAPPED, writer_checkpoint=500), ROLES, patience_s=1e-9, tell=told.append)


@pytest.mark.parametrize(("end", "is_patient"), [(0, True), (2**28, True), (2**28 + 70, False), (2**29, False)])
def test_a_node_at_the_start_of_a_chunk_gets_time_to_receive_all_of_it(end: int, is_patient: bool) -> None:
    cluster = sweep({**SWAPPED, "es4": "CatchingUp"}, writer_checkpoint=end)
    assert catch_up._may_be_receiving_chunk(cluster, 2**29) == is_patient


def look(hosts: t.Iterable[str], **variables: t.Hashable) -> t.Any:
    deployed = json.loads(encode_sites(FIRST, tls="insecure", **variables)[1])
    looks = {host: deployed[host] for host in hosts}
    for found in looks.values():
        found |= {"problems": [], "nodes": [{"name": "database", "running": True, "cluster_size": 3}]}
        found["deployed"]["nodes"][0]["archive"] = False
    return looks


def describe(looks: t.Any, cluster: ClusterView) -> list[nodes.FailoverNode]:
    log: t.Any = {}
    return nodes.describe_nodes(plan_sites(SECOND, tls="insecure"), looks, dict.fromkeys(looks, log), cluster)


def test_a_node_is_known_by_its_file_its_process_and_the_leader_that_it_lists() -> None:
    looks, cluster = look(["es1", "es4"]), sweep(SWAPPED, silent=["es2", "es3"])
    looks["es4"]["nodes"][0]["hold"] = {
        "operation": "promote",
        "owner": "",
        "since": "",
        "arguments": {"stop_cluster": "x"},
    }
    found = [
        (node.file_votes, node.process_votes, node.is_to_vote, node.leader, node.is_held)
        for node in describe(looks, cluster)
    ]
    assert found == [(True, False, False, "es2", False), (False, True, True, "es2", True)]
    assert nodes.list_absent_voters(cluster, ["es2", "es4"]) == ["es3"]


def check(looks: t.Any, *members: t.Any) -> list[str]:
    """Return the codes with which the machines are refused when the first site returns."""
    found = describe(looks, sweep({}))
    sites = Sites([node for node in found if node.host in SECOND], [node for node in found if node.host in FIRST])
    problems = machines.check_machines(
        {"members": members}, plan_sites(SECOND, tls="insecure"), looks, sites, Request("orders", 3)
    )
    return [problem["code"] for problem in problems]


@pytest.mark.parametrize(
    ("host", "code", "is_refused"),
    [
        ("es4", "other-version", True),
        ("es1", "other-version", False),
        ("es4", "data-missing", True),
        ("es1", "data-missing", False),
        ("es4", "dns-extra", False),
        ("es1", "data-left-behind", True),
    ],
)
def test_the_data_and_the_version_of_a_returning_machine_do_not_count(host: str, code: str, is_refused: bool) -> None:
    looks = look(["es1", "es4"])
    looks[host]["problems"] = [{"code": code, "text": "", "hint": "", "where": ""}]
    assert check(looks) == [code] * is_refused


@pytest.mark.parametrize(
    ("host", "peer", "is_refused"), [("es4", "es5", True), ("es4", "es1", False), ("es1", "es4", False)]
)
def test_a_firewall_between_the_sites_is_no_fault(host: str, peer: str, is_refused: bool) -> None:
    looks = look(["es1", "es4", "es5"])
    looks[host]["unreached_peers"] = [{"code": "peer-unreachable", "host": peer}]
    assert check(looks) == ["peer-unreachable"] * is_refused


@pytest.mark.parametrize(("address", "is_refused"), [("10.0.0.5", True), ("10.0.0.1", False), ("10.0.0.55", False)])
def test_only_the_planned_voters_need_their_dns_records(address: str, is_refused: bool) -> None:
    looks, machine = look(["es4"]), {**plan_sites(SECOND)["hosts"]["es4"], "dns": {"name": "db", "nameservers": []}}
    machine["dns"]["addresses"] = [address]
    looks["es4"]["problems"] = [each.facts() for each in check_cluster_dns(machine, lambda *_name, **_how: [])]
    assert check(looks) == ["dns-missing"] * is_refused


def test_a_leaving_machine_with_a_node_is_refused_before_any_stop() -> None:
    looks, plan = look(["es3", "es4"]), plan_sites(SECOND, tls="insecure")
    plan["hosts"]["es3"] |= {"leaving": True, "nodes": []}
    (problem,) = machines.check_machines({"members": []}, plan, looks, Sites([], []), Request("orders", 3))
    assert (problem["where"], "eventstore_leaving=false" in problem["hint"]) == ("es3", True)


def test_of_the_pending_changes_promote_makes_only_those_of_roles_and_ports() -> None:
    assert check(look(SECOND, node_port=2114)) == []
    assert set(check(look(SECOND, data_dir="/data"))) == {"pending-change"}


def test_the_running_version_and_the_pending_changes_of_a_returning_node_do_not_count() -> None:
    for host, is_refused in (("es1", False), ("es4", True)):
        member = {"host": host, "name": f"{host}/database", "es_version": "24.10.14", "answers": True, "is_alive": True}
        assert bool(check(look(["es1", "es4"]), member)) == is_refused
        assert bool(check(look(["es5"]) | look([host], data_dir="/data"))) == is_refused


def test_a_cluster_of_one_may_grow_and_an_empty_machine_may_leave() -> None:
    looks, plan = look(["es3", "es4"]), plan_sites(SECOND, tls="insecure")
    plan["hosts"]["es3"] |= {"leaving": True, "nodes": []}
    looks["es3"]["deployed"]["nodes"] = looks["es3"]["nodes"] = []
    looks["es4"]["nodes"][0]["cluster_size"] = 1
    assert machines.check_machines({"members": []}, plan, looks, Sites([], []), Request("orders", 3)) == []


def test_only_the_node_whose_data_are_gone_is_to_be_given_up() -> None:
    looks, plan = look(SECOND), plan_sites(SECOND, tls="insecure")
    for host, code in (("es4", "data-missing"), ("es5", "other")):
        looks[host]["problems"] = [{"code": code, "text": "", "hint": "", "where": ""}]
    other, missing = machines.check_machines({"members": []}, plan, looks, Sites(ORPHANS, []), Request("orders", 3))
    assert (other["code"], "start_empty=es4 " in missing["hint"]) == ("other", True)


def test_the_next_step_waits_until_all_nodes_agree() -> None:
    stale = sweep({**SWAPPED, "es4": "CatchingUp"}).views[0]
    cluster = ClusterView([stale, *sweep(SWAPPED).views[1:]], 3)
    assert catch_up.list_stragglers(cluster, ROLES, 900) == ["the nodes do not agree yet"]
    assert catch_up.list_stragglers(sweep(SWAPPED), {**ROLES, "es4": False}, 900) == [
        "es4 is Follower, and is to be a replica"
    ]


def lag(end: int, leader: int, state: str = "Follower", *, silent: t.Collection[str] = ()) -> ClusterView:
    """Return a cluster in which only the log of es4 is not that of the leader."""
    cluster = sweep({**SWAPPED, "es4": state}, silent=silent)
    for node in cluster.nodes:
        node.own = node.own and replace(node.own, writer_checkpoint=end if node.place == "es4" else leader)
    return cluster


def await_log(*clusters: ClusterView, roles: catch_up.Roles = ROLES) -> None:
    answers = iter([clusters[0], *clusters])
    catch_up.await_log(lambda: next(answers, clusters[-1]), roles, patience_s=20, tell=lambda _line: None)


def test_a_node_needs_the_log_that_the_leader_had_when_it_first_had_quorum(clock: list[float]) -> None:
    await_log(lag(100, 100, silent=["es3", "es4"]), lag(899, 900), lag(899, 1000), lag(900, 2000))
    assert len(clock) == 2
    await_log(lag(0, 0, "CatchingUp"), lag(0, 900))


def test_a_single_node_without_gossip_is_not_waited_for() -> None:
    (view,) = sweep({"es4": "Leader"}).views
    await_log(ClusterView([replace(view, gossip=None)], 1))


@pytest.mark.parametrize(
    ("clusters", "seconds"),
    [
        ([lag(500, 900 + more) for more in range(8)], 30),  # only the others write
        ([lag(end, 900) for end in (500, 500, 100, 100, 500)], 30),  # it copies the same bytes again
        ([lag(0, 2**20, "CatchingUp", silent=["es1"])], 310),
        ([lag(0, 2**20, "Unknown")], 30),
        ([lag(0, 2**20, "CatchingUp"), lag(0, 2**20, "CatchingUp", silent=["es3"])], 30),
    ],
)
def test_a_wait_without_progress_ends_soon_unless_a_whole_chunk_may_be_on_its_way(
    clock: list[float], clusters: list[ClusterView], seconds: int
) -> None:
    with pytest.raises(ServiceError, match="no node has come nearer"):
        await_log(*clusters)
    assert 10 * len(clock) == seconds


def test_only_the_planned_node_of_this_collection_counts_and_what_is_unknown_may_be_so() -> None:
    looks, cluster = look(["es4"]), sweep({})
    (own,) = looks["es4"]["deployed"]["nodes"]
    unknown = {**own, "role": None, "archive": None}
    for deployed, expected in (
        (own, (False, False)),
        (unknown, (True, True)),
        ({**unknown, "is_ours": False}, (None, False)),
        ({**unknown, "name": "other"}, (None, False)),
    ):
        looks["es4"]["deployed"]["nodes"] = [deployed]
        assert [(node.file_votes, node.uses_archive) for node in describe(looks, cluster)] == [expected]


def test_only_a_full_stop_by_promote_counts_as_held() -> None:
    looks = look(["es4", "es5"])
    for host, operation, arguments in (("es4", "promote", {}), ("es5", "restore", {"stop_cluster": "orders"})):
        looks[host]["nodes"][0]["hold"] = {"operation": operation, "owner": "", "since": "", "arguments": arguments}
    assert [node.is_held for node in describe(looks, sweep({}))] == [False, False]


def test_a_silent_node_has_no_state_and_voters_outside_the_inventory_are_named_by_their_addresses() -> None:
    looks, views = look(["es1", "es4"]), sweep(SWAPPED, silent=["es1"]).views
    looks["es1"]["nodes"][0]["cluster_size"] = None
    cluster = ClusterView([views[0], views[3], *sweep({"es5": ""}, silent=["es5"]).views], 3)
    found = [(node.state, node.leader, node.size, node.process_votes) for node in describe(looks, cluster)]
    assert found == [("", "", 0, True), ("Follower", "10.0.0.2:2113", 3, True)]
    assert nodes.list_absent_voters(cluster, ["es4"]) == ["es5", "10.0.0.2:2113", "10.0.0.3:2113"]


def test_a_node_follows_only_in_its_final_state_and_with_a_leader() -> None:
    assert [make(host, leader="").follows for host in ("es1", "es2", "es4")] == [False, True, False]
    assert [make("es4", state=state).follows for state in ("PreReplica", "ReadOnlyReplica")] == [False, True]


class Promotion:
    """Runs the steps for these nodes, with an inventory that gives the votes to the second site."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.plan, self.shown, self.asked = plan_sites(SECOND, tls="insecure"), list[str](), list[list[str]]()
        self.looks, self.hostvars = dict[str, t.Any](), dict[str, t.Any]()
        self.called = mock.Mock()  # stands for a function on a host
        self.answers: list[dict[str, str]] = []  # the states in each sweep; the last one stays
        monkeypatch.setattr(promote, "show", self.shown.append)
        monkeypatch.setattr(report, "show", self.shown.append)
        monkeypatch.setattr(promote, "ClusterPoller", lambda endpoints, *_more: lambda: self._sweep(endpoints))
        monkeypatch.setattr(promote, "report", lambda _cluster: {"members": []})
        monkeypatch.setattr(promote.fence, "describe", lambda _task: [])

    def _sweep(self, endpoints: t.Any) -> ClusterView:
        self.asked.append([endpoint["host"] for endpoint in endpoints])
        states = self.answers.pop(0) if self.answers[1:] else self.answers[0]
        silent = [host for host in self.asked[-1] if host not in states]
        views = (*sweep(states).views, *sweep(dict.fromkeys(silent, ""), silent=silent).views)
        return ClusterView([view for view in views if view.target.host in self.asked[-1]], 3)

    def deploy(self, present: t.Sequence[nodes.FailoverNode]) -> Promotion:
        self.looks = look(node.host for node in present)
        self.plan["lost"] = [host for host in self.plan["hosts"] if host not in self.looks]
        self.answers = [{node.host: node.state for node in present if node.state}]
        for node in present:
            found, kept = self.looks[node.host], node.log["kept"] and {**node.log["kept"], "last": None}
            found["nodes"][0]["running"] = node.runs
            found["deployed"]["nodes"][0]["role"] = "voting" if node.file_votes else "read_only"
            log: t.Any = {**node.log, "kept": kept, "free_bytes": 10**6}
            notes.keep(promote.OBSERVED.of(node.host), logs.Observation(log, 1798761600 + int(node.host[2:])))
            self.hostvars[node.host] = {"preflight_look": found}
        return self

    def do(self, step: t.Any, /, *, check: bool = False, variables: t.Any = None, **arguments: t.Any) -> t.Any:
        known = {"inventory_hostname": "es4", "preflight_plan": self.plan, "hostvars": self.hostvars}
        known |= {key: list(self.hostvars) for key in ("ansible_play_hosts", "ansible_play_hosts_all")}
        known |= {**self.hostvars.get("es4", {}), **(variables or {})}
        task: t.Any = make_task(known, check=check)
        task.call = self.called
        return step(task, **arguments)

    def run(self, **given: t.Any) -> t.Any:
        """Decide, and return the decision together with the result of the task."""
        result = self.do(promote.decide, **given)
        return {**vars(notes.need(promote.DECISION)), **result}

    def list_last_lines(self, **variables: object) -> list[str]:
        with mock.patch.object(summary, "finish") as finish:
            self.do(promote.finish, variables=variables)
        return list(finish.call_args.args[1].lines)

    def list_calls(self, step: t.Any, **variables: object) -> list[t.Any]:
        """Return the arguments with which a step calls es_service."""
        with mock.patch.object(service_calls, "make_calls") as make_calls:
            self.do(step, variables=variables)
        return list(make_calls.call_args.args[1])

    def refuse(self, code: str, **given: t.Any) -> None:
        with pytest.raises(TaskFailure, match=code):
            self.run(**given)


@pytest.fixture
def promotion(monkeypatch: pytest.MonkeyPatch, clock: list[float], tmp_path: Path) -> Promotion:
    del clock
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    return Promotion(monkeypatch)


def expect(result: t.Mapping[str, t.Any], **expected: object) -> None:
    assert {name: result[name] for name in expected} == expected


CONFIRMED = {"stop_cluster": "orders"}
NEW_SITE = TWO_SITES[3:]
OLD_DATA = {"history": NEW_SITE[0].log["history"], "aside": "old", "aside_history": "original", "aside_is_older": False}


def test_a_planned_move_stops_no_nodes_together_and_begins_no_history(promotion: Promotion) -> None:
    promotion.plan["cluster"]["tls"] = {"ca": "ca.crt"}
    result = promotion.deploy(HEALTHY).run(check=True)
    expect(result, changed=True, stops=[], returning=[], new=[], fork=None, unconfirmed=None, runs_hooks=True)
    assert result["steps"][1]["stops"] == ["es1"]
    assert result["warnings"] == [], "without a password, the leader uses its certificate"
    assert (promotion.shown[0].split()[0], promotion.shown[-1]) == ("host", "7. make es6 a voter")
    assert promotion.asked == [[*FIRST, *SECOND]]
    promotion.do(promote.end_preview, check=True)
    promotion.do(promote.show_result, check=True)
    assert promotion.shown[-1] == "orders: the steps above would be run (check mode)"


def test_a_failover_needs_a_confirmation_and_continues_the_best_log(promotion: Promotion) -> None:
    result = promotion.deploy(
        [orphan("es4"), orphan("es5", end=700, log={"kept": None}), orphan("es6", log=CORRUPT)]
    ).run()
    expect(result, changed=False, is_full_stop=True, stops=["es5", "es4", "es6"], left_stopped=["es6"], kept=None)
    assert result["only_previews"]
    with pytest.raises(TaskFailure, match="promote-unconfirmed"):
        promotion.do(promote.end_preview)
    assert (result["fork"]["history"], result["steps"][0]["starts"]) == ("promotion-700@20270101T000005Z", ["es5"])
    assert "Positions from 700 on are used again" in str(promotion.list_last_lines())
    with mock.patch.object(promote, "deploy"), mock.patch.object(promote.deploy_services, "start") as start:
        start.return_value = promote.deploy.write_files.return_value = {}
        promote.redeploy(make_task({"preflight_plan": promotion.plan, "ansible_play_hosts": list(SECOND)}))
    task, intent = start.call_args.args
    assert [endpoint["host"] for endpoint in task.plan["cluster"]["endpoints"]] == list(SECOND)
    assert (intent.hold, intent.redefine, intent.override) == ("promote", ["all"], "")


def test_the_summary_of_a_failover_shows_neither_roles_nor_logs_of_the_lost_hosts(promotion: Promotion) -> None:
    promotion.deploy(ORPHANS).run(variables=CONFIRMED)
    with mock.patch.object(summary, "show") as show:
        promotion.do(promote.show_result)
    assert list(show.call_args.args[0].plan["hosts"]) == list(SECOND)


def test_after_the_stop_the_logs_decide_again_without_the_lost_hosts_and_the_earlier_checks(
    promotion: Promotion,
) -> None:
    promotion.deploy(ORPHANS).answers = [{}]
    promotion.looks["es4"]["problems"] = [{"code": "other", "text": "", "hint": "", "where": ""}]
    expect(promotion.run(is_stopped=True, variables=CONFIRMED), is_full_stop=True, unconfirmed=None)
    assert (promotion.shown, promotion.asked) == ([], [list(SECOND)])
    promotion.deploy([stop(make("es1", end=501)), *ORPHANS]).answers = [{}]
    promotion.refuse("promote-better-log", is_stopped=True)
    assert promotion.shown[1].startswith("es1")


def test_voters_that_this_run_has_stopped_are_started_again_in_their_history(promotion: Promotion) -> None:
    result = promotion.deploy([stop(node) for node in TWO_SITES[3:]]).run(is_stopped=True)
    expect(result, is_full_stop=True, fork=None)


def test_only_the_returning_nodes_stop_and_those_that_are_not_given_up_are_rewound(promotion: Promotion) -> None:
    promotion.plan["cluster"]["tls"] = {"ca": "ca.crt"}
    back = promoted("es3", file_votes=False, state="ReadOnlyReplica", log=OLD_DATA)
    result = promotion.deploy([*map(stop, TWO_SITES[:2]), back, *NEW_SITE]).run(variables={"start_empty": "es2"})
    expect(result, stops=["es1", "es2"], returning=["es1", "es2"], rewound=["es1"], returned=["es3"], warnings=[])
    expect(result, current=[*SECOND, "es3"], history=OLD_DATA["history"], kept={"epochs": {"id7": 700}, "last": None})


def test_a_failover_rewinds_no_old_log_and_runs_no_hooks(promotion: Promotion) -> None:
    replicas = [promoted(host, file_votes=False, log=OLD_DATA) for host in SECOND]
    promotion.deploy([stop(node) for node in (*TWO_SITES[:3], *replicas)]).looks["es6"]["deployed"]["nodes"] = []
    expect(
        promotion.run(is_stopped=True), returning=list(FIRST), rewound=[], returned=[], runs_hooks=False, new=["es6"]
    )


def test_a_failover_names_the_hosts_whose_hooks_are_unfinished(promotion: Promotion) -> None:
    def list_named(*, is_stopped: bool = False, **variables: object) -> list[str]:
        promotion.looks["es5"]["hook_marker"] = "/etc/unfinished-hooks"
        promotion.run(is_stopped=is_stopped, variables=variables)
        outcome = promotion.list_last_lines(**variables)
        return [line.partition(":")[0] for line in outcome if "'after' hooks" in line]

    turn = {"after": ["undrain.yml"]}
    promotion.plan["cluster"]["tls"] = {"ca": "ca.crt"}
    promotion.deploy(HEALTHY)
    assert list_named(eventstore_turn=turn) == []  # this run finishes them
    replicas = [promoted(host, file_votes=False, log=OLD_DATA) for host in SECOND]
    promotion.deploy([stop(node) for node in (*TWO_SITES[:3], *replicas)])
    assert list_named(is_stopped=True, eventstore_turn=turn) == ["es5"]
    assert list_named(is_stopped=True) == []  # preflight has said so


def test_a_finished_failover_leaves_nothing_to_do(promotion: Promotion) -> None:
    promotion.deploy([stop(make("es1")), *NEW_SITE]).plan["hosts"]["es1"]["nodes"] = []
    promotion.looks["es1"]["deployed"]["nodes"] = promotion.looks["es1"]["nodes"] = []
    expect(promotion.run(check=True), changed=False, steps=[], stops=[], runs_hooks=False)


def test_the_place_of_an_absent_voter_is_filled_only_behind_a_fence(promotion: Promotion) -> None:
    promotion.deploy([*NEW_SITE[:2], promoted("es6", file_votes=False, state="ReadOnlyReplica")])
    promotion.refuse("es1, es2, es3 may return as a voter")
    for found in promotion.looks.values():
        found["deployed"]["fence"] = {"number": 1, "time": "", "name": "", "against": {host: [] for host in FIRST}}
    assert promotion.run()["steps"][-1]["starts"] == ["es6"]


def test_a_wrong_name_a_faulty_machine_or_another_operation_forbids_a_promotion(promotion: Promotion) -> None:
    promotion.deploy(NEW_SITE).refuse("promote-unconfirmed", variables={"stop_cluster": "billing"})
    promotion.looks["es4"]["problems"] = [{"code": "data-left-behind", "text": "", "hint": "", "where": ""}]
    promotion.refuse("data-left-behind")
    promotion.looks["es5"]["nodes"][0]["hold"] = {"operation": "restore", "owner": "", "since": "", "arguments": {}}
    promotion.refuse("restore")


def test_no_failover_is_decided_during_an_election(promotion: Promotion) -> None:
    promotion.deploy([stop(TWO_SITES[0]), *NEW_SITE]).answers[:0] = [dict.fromkeys(SECOND, "Unknown")] * 2
    expect(promotion.run(), is_full_stop=False, stops=["es1"])
    assert promotion.asked[1] == list(SECOND)


def test_only_a_refusal_that_can_pass_is_waited_out(promotion: Promotion, clock: list[float]) -> None:
    promotion.deploy(ORPHANS).refuse("promote-no-log", variables={"start_empty": "es4,es5,es6"})
    assert (clock, promotion.asked[1]) == ([], list(SECOND))
    answers = promotion.deploy(HEALTHY).answers
    answers[:0] = [{**answers[0], "es6": "Unknown"}] * 2
    assert promotion.run()["steps"]


def test_a_step_fails_unless_its_nodes_get_their_roles(promotion: Promotion) -> None:
    promotion.deploy(HEALTHY).run()
    promotion.do(promote.await_log, number=0)
    with pytest.raises(ServiceError, match=r"es1 is .*, and is to be a replica"):
        promotion.do(promote.await_log, number=1)
    promotion.answers = [{}]
    with pytest.raises(ServiceError, match="no leader has a majority"):
        promotion.do(promote.await_log, number=0)


ON_ES1 = {"inventory_hostname": "es1"}


def list_preparations(promotion: Promotion) -> list[tuple[str, list[str]]]:
    return [(each["step"], each["hosts"]) for each in promotion.do(promote.list_preparations)["tasks"]]


def test_a_returning_node_is_set_aside_fenced_and_only_then_rewound(promotion: Promotion) -> None:
    promotion.deploy([*map(stop, TWO_SITES[:2]), *NEW_SITE]).run(variables={**CONFIRMED, "start_empty": "es2"})
    old = ["es1", "es2"]
    assert list_preparations(promotion) == [
        ("put_aside", old),
        ("fence", [*old, *SECOND]),
        ("write", old),
        ("rewind", ["es1"]),
    ]
    promotion.plan["hosts"]["es1"]["nodes"][0]["options"] |= {"Db": "/log", "Index": "/index"}
    runs.note_hold("es1", "db", "me")
    runs.note_hold("es2", "db", "another")
    node = logs.HeldNode(promotion.plan["hosts"]["es1"]["nodes"][0]["config"], "/log", "/index", "me")
    promotion.do(promote.prepare, variables=ON_ES1, step="put_aside")
    promotion.called.assert_called_with(logs.put_aside, node, OLD_DATA["history"])
    promotion.called.return_value = "it starts empty"
    assert promotion.do(promote.prepare, variables=ON_ES1, step="rewind") == {"changed": False}
    kept = {"epochs": {"id7": 700}, "last": None}
    promotion.called.assert_called_with(logs.rewind, node, kept, OLD_DATA["history"], promotion.plan["version"])


def test_a_failover_marks_all_logs_before_the_fence_and_gives_only_voters_a_proposal(promotion: Promotion) -> None:
    fork = promotion.deploy(ORPHANS).run(is_stopped=True, variables=CONFIRMED)["fork"]
    assert [step for step, _hosts in list_preparations(promotion)] == ["mark", "fence", "write"]
    for role, proposal in (("voting", fork["proposal"]), ("read_only", None)):
        promotion.plan["hosts"]["es4"]["nodes"][0]["role"] = role
        promotion.do(promote.prepare, step="mark")
        promotion.called.assert_called_with(logs.mark, mock.ANY, fork["history"], mock.ANY, proposal)


def test_only_a_full_stop_overrides_the_quorum_and_lets_an_empty_voter_start(promotion: Promotion) -> None:
    promotion.deploy(HEALTHY).run()
    (stopped,), (started,) = (promotion.list_calls(step, **CONFIRMED) for step in (promote.stop, promote.start))
    expect(stopped["cluster"], override="", hold="promote")
    expect(started["cluster"], override="", hold="promote", new="")
    promotion.hostvars.clear()
    promotion.deploy(ORPHANS).run(is_stopped=True, variables=CONFIRMED)
    (held,) = promotion.list_calls(promote.hold, **CONFIRMED)
    expect(held["cluster"], override="orders", hold="promote")
    expect(TaskContext.read(held).hold_arguments, stop_cluster="orders", lost="es1,es2,es3")
    assert not Hold("promote", "", "", TaskContext.read(held).hold_arguments).may_be_released  # by release_hold
    for has_data, new in ((False, "orders"), (True, "")):
        promotion.looks["es4"]["nodes"][0]["has_data"] = has_data
        (started,) = promotion.list_calls(promote.start)
        assert started["cluster"]["new"] == new
        assert [endpoint["host"] for endpoint in started["cluster"]["endpoints"]] == list(SECOND)


def test_a_returning_node_needs_room_for_the_log(promotion: Promotion) -> None:
    promotion.deploy([stop(TWO_SITES[0]), *NEW_SITE]).run(variables=CONFIRMED)
    promotion.do(promote.require_space)
    promotion.called.assert_not_called()
    promotion.do(promote.require_space, variables=ON_ES1)
    promotion.called.assert_called_once_with(logs.require_space, mock.ANY, NEW_SITE[0].log["size"])


@pytest.mark.parametrize("is_confirmed", [True, False])
def test_the_events_of_the_old_site_are_reported(promotion: Promotion, is_confirmed: bool) -> None:
    promotion.deploy([stop(TWO_SITES[0]), *NEW_SITE]).run(variables=CONFIRMED if is_confirmed else {})
    promotion.called.return_value = {"aside": "", "rank": [1, 2], "loss": {"shared": 0, "dropped": {"first": None}}}
    for variables in ({}, ON_ES1):
        promotion.do(promote.count_own_events, variables=variables)
    promotion.called.assert_called_once_with(logs.compare, mock.ANY, mock.ANY, is_aside=is_confirmed)
    with mock.patch.object(summary, "show") as show:
        promotion.do(promote.show_result if is_confirmed else promote.report_own_events)
    said = show.call_args.kwargs["lines"] if is_confirmed else promotion.shown[-1:]
    assert said == ["The old site has no event that the cluster lacks"]


def test_a_count_that_fails_does_not_hide_the_summary(promotion: Promotion) -> None:
    promotion.deploy([stop(TWO_SITES[0]), *NEW_SITE]).run(variables=CONFIRMED)
    promotion.called.side_effect = TaskFailure("unreadable")
    with mock.patch.object(summary, "show") as show, pytest.raises(TaskFailure, match="unreadable"):
        promotion.do(promote.count_own_events, variables=ON_ES1)
    show.assert_called_once()


def test_a_leader_is_named_by_its_host_and_only_from_the_nodes_own_answer() -> None:
    looks, (first, leader, _third, fourth) = look(["es1", "es4"]), sweep(SWAPPED).views
    looks["es1"]["nodes"][0]["running"] = False
    misrouted, named = (
        replace(first, gossip=fourth.gossip),
        replace(leader, target=replace(leader.target, name="es2/database")),
    )
    cluster = ClusterView([misrouted, named, fourth], 3)
    assert [(node.leader, node.process_votes) for node in describe(looks, cluster)] == [("", False), ("es2", True)]
    with mock.patch.object(cluster, "node_at", return_value=None):  # as for the address of a seed
        assert describe(looks, cluster)[1].leader == ""
