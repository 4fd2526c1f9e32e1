# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a hop may begin: each reason says no where it holds, and lets pass what just does not."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import refusals
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.matrix import ROLLING, STOP_ALL
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.refusals import (
    Asked,
    _check_quorum,
    find_upgrade_refusal,
)

HOSTS = ("node1", "node2", "node3")
PROBLEM = {"code": "behind", "text": "node2/database: is 9 bytes behind", "hint": "Wait"}
HEALTHY = {"has_quorum": True, "healthy": True, "problems": [], "views": []}
USAGES = ["digitalSignature", "keyEncipherment", "serverAuth", "clientAuth"]
BEHIND = {"name": "node2/database", "host": "node2", "asked": True, "in_sync": False, "answers": False}
SICK = {"has_quorum": True, "healthy": False, "problems": [PROBLEM], "members": [BEHIND]}
DOWN = {"has_quorum": False, "healthy": False, "problems": [PROBLEM]}
DOOR = {"since": "4.1.0", "text": "it writes records", "going_back": "not at all"}
ROLL = {"from": "4.0.3", "to": "4.1.4", "mode": ROLLING, "nodes": [], "before": [], "one_way": []}
STOP = {**ROLL, "mode": STOP_ALL}
DOORS = {**ROLL, "before": ["back up"], "one_way": [DOOR]}
RUNS = {"running": [{"pid": 1}], "last_versions": {"es-cluster1": "4.0.3"}}
RUN = dict.fromkeys(HOSTS, RUNS)
INTERRUPTED = {**RUN, "node2": {"running": [], "last_versions": {}, "full_stop_begun": True}}
NOTHING = Asked()
NAMED = Asked(stop_all=True, stop_cluster="cluster1", typed={"stop_cluster": "cluster1"})


def planned(**variables):
    hosts = {host: {"eventstore_int_ip": f"192.168.1.1{n}", **variables} for n, host in enumerate(HOSTS, 1)}
    return plan({host: {"eventstore_version": "4.1.4", **values} for host, values in hosts.items()})


PLAN = planned()
WINDOWS = planned(ansible_connection="winrm", eventstore_int_ip="192.168.1.11")

TODAY = planned(eventstore_version="23.10.6", eventstore_discovery="seeds")
OPEN = {**RUNS, "last_versions": {"x": "22.10.5"}, "nodes": [{"name": "database", "running": True, "insecure": True}]}

LATER = planned(eventstore_version="24.10.4", eventstore_discovery="seeds")


def serving(*usages, subject="CN=eventstoredb-node"):
    """Healthy nodes over TLS, of which the second one serves a certificate for these usages."""
    given = {"node1": USAGES, "node2": usages, "node3": USAGES}
    views = [
        {"name": f"{host}/database", "certificate": {"usages": served, "subject": subject}}
        for host, served in given.items()
    ]
    return {**HEALTHY, "views": [*views, {"name": "10.0.0.9:2113", "certificate": {"usages": [], "subject": subject}}]}


def begin(hops=(ROLL,), *, gossip=HEALTHY, problems=(), looks=RUN, asked=NOTHING, made=PLAN):
    return gossip, made, looks, asked, refusals.Way(hops, problems=problems)


REFUSED = [
    (begin(looks={"node1": RUNS}), ["node2, node3 would be left out", "without --limit"]),
    (begin([], asked=Asked(to="5.0.11")), ["upgrade_to is 5.0.11", "Set eventstore_version, which is 4.1.4, to"]),
    (begin([], problems=[PROBLEM]), ["- behind: node2/database"]),
    (begin([ROLL, ROLL]), ["4.1.4 is 2 upgrades away", "Set eventstore_version to 4.1.4 first"]),
    (
        begin(made=TODAY, looks=dict.fromkeys(HOSTS, OPEN)),
        ["eventstore_tls would change with", "node1/database, node2/"],
    ),
    (
        begin(gossip=serving("digitalSignature", "keyAgreement", "serverAuth"), made=LATER),
        ["node2/database (without clientAuth).", "or plan a version with DisableClientAuthEkuValidation"],
    ),
    (
        begin(
            gossip=serving("digitalSignature", "keyAgreement", "serverAuth"),
            made=planned(eventstore_version="24.10.12", eventstore_discovery="seeds"),
        ),
        ["node2/database (without clientAuth).", "or set DisableClientAuthEkuValidation: true"],
    ),
    (
        begin(gossip=serving(*USAGES, subject="CN=orders_node"), made=LATER),
        ["that of node1/database has the common name orders_node", "renew_certificates"],
    ),
    (begin(looks={**RUN, "node2": {**RUNS, "staged_files": ["a.staged"]}}), ["waits in staged files on node2"]),
    (begin(gossip=DOWN), ["cluster1 has no quorum", "eventstore.cluster.recover", "- behind: "]),
    (
        begin([STOP], gossip=SICK, asked=NAMED),
        ["node2/database is not in sync", "eventstore_version=4.0.3", "- behind: "],
    ),
    (begin([STOP]), ["needs a full stop", "eventstore.cluster.full_stop_upgrade"]),
    (begin(asked=Asked(stop_all=True)), ["allow a rolling upgrade", "eventstore.cluster.rolling_upgrade"]),
    (begin([STOP], asked=Asked(stop_all=True, stop_cluster="other")), ["-e stop_cluster=cluster1"]),
    (begin([DOORS]), ["needs preparations and makes changes that cannot be undone", "-e upgrade_accept=4.1.4"]),
    (begin([DOORS], asked=Asked(accept="4.1.3")), ["-e upgrade_accept=4.1.4"]),
]


@pytest.mark.parametrize(("case", "words"), REFUSED, ids=range(len(REFUSED)))
def test_it_says_no(case, words):
    said = find_upgrade_refusal(*case)
    assert all(word in said for word in words), said
    assert not said.startswith("- ") or case[-1].problems
    assert said.startswith("- ") or "Nothing was changed" in said or "No node was stopped" in said


@pytest.mark.parametrize(
    "case",
    [
        begin(),
        begin([]),
        begin([], gossip=DOWN, made=WINDOWS),
        begin(gossip=SICK),
        begin([STOP], asked=NAMED),
        begin([STOP], asked=NAMED, gossip=DOWN, looks=INTERRUPTED),
        begin([DOORS], asked=Asked(accept="4.1.4")),
        begin(gossip=serving(*USAGES), made=LATER),
        begin(gossip=serving(), made=TODAY),
        begin([DOORS], asked=Asked(check=True)),
        begin([STOP], asked=Asked(check=True)),
    ],
    ids=lambda case: f"{len(case[-1].hops)} hops, {case[-2]}",
)
def test_it_says_nothing_where_the_hop_may_begin(case):
    assert find_upgrade_refusal(*case) == ""


def members(*versions):
    names = zip(HOSTS, versions)
    common = {"state": "slave", "is_alive": True, "address": "a", "internal": "i"}
    return [{"name": f"{host}/database", "host": host, "es_version": said, **common} for host, said in names]


def check(*versions, stopped=(), **asked):
    gossip = {**HEALTHY, "members": members(*versions), "quorum_size": 2, "cluster_size": 3}
    looks = {host: {**RUNS, "running": [] if host in stopped else RUNS["running"]} for host in HOSTS}
    return refusals.check(gossip, PLAN, looks, Asked(**asked))


def test_the_hop_and_its_lines_come_with_the_refusal():
    said = check("4.0.3.0", "4.0.3.0", "4.0.3.0")
    assert (said.hop["from"], said.hop["to"]) == ("4.0.3", "4.1.4")
    assert any("Upgrade 1 of 1" in line for line in said.lines)
    assert not any("Nothing was changed" in line for line in said.lines)
    assert "-e upgrade_accept=4.1.4" in said.refusal
    assert check("4.0.3.0", "4.0.3.0", "4.0.3.0", accept="4.1.4").refusal == ""


def test_a_hop_that_begins_does_not_repeat_what_the_operator_has_accepted():
    versions = ["4.0.3.0"] * 3
    assert "ONE WAY" in str(check(*versions, accept="4.1.4", check=True).lines)
    lines = check(*versions, accept="4.1.4").lines
    assert "Upgrade 1 of 1: 4.0.3 -> 4.1.4, rolling, followers first, leader last" in lines
    assert "ONE WAY" not in str(lines)


def test_nothing_to_do():
    said = check("4.1.4.0", "4.1.4.0", "4.1.4.0")
    assert (said.hop, said.refusal) == (None, "")


def test_a_version_of_which_no_document_tells_is_there_already():
    """3.4.0 is no target of any upgrade."""
    made = planned(eventstore_version="3.4.0")
    gossip = {**HEALTHY, "members": members(*["3.4.0.0"] * 3), "quorum_size": 2, "cluster_size": 3}
    said = refusals.check(gossip, made, RUN, NOTHING)
    assert (said.hop, said.refusal) == (None, "")
    assert said.lines == ["cluster1 runs 3.4.0 on every node; there is nothing to do"]


def test_a_silent_node_is_refused_unless_nothing_runs_on_its_machine_or_all_are_stopped():
    assert "unknown-version" in check("4.0.3.0", "4.0.3.0", "").refusal
    assert check("4.0.3.0", "4.0.3.0", "", stopped=["node3"]).hop["from"] == "4.0.3"
    assert "unknown-version" not in check("4.0.3.0", "4.0.3.0", "", stop_all=True).refusal


BARE = {"running": [], "last_versions": {}, "nodes": [{"name": "database", "running": False, "cluster_size": None}]}
WITHOUT_NODE3 = {**PLAN, "lost": ["node3"]}
TWO = {"node1": RUNS, "node2": RUNS}


def list_commands(refusal):
    return [command.removeprefix("ansible-playbook eventstore.cluster.") for command in refusal.split("`")[1::2]]


def running(*versions):
    return {**HEALTHY, "members": [{"es_version": version} for version in versions]}


@pytest.mark.parametrize(
    ("given", "commands"),
    [
        (begin(gossip={**DOWN, "problems": [{**PROBLEM, "code": "quorum-unknown"}]}), ["status"]),
        (begin(gossip=DOWN), ["recover"]),
        (
            begin(looks=TWO, asked=Asked(typed={"upgrade_accept": "4.1.4"})),
            ["rolling_upgrade -e upgrade_accept=4.1.4 -e lost=node3"],
        ),
        (
            begin(looks={**TWO, "node3": BARE}, gossip=running("4.1.4.0", "4.0.3.0")),
            ["replace -e lost=node3", "rolling_upgrade"],
        ),
        (
            begin(looks={**TWO, "node3": BARE}, gossip=running("4.0.3.0", "4.0.3.0")),
            ["replace -e lost=node3 -e eventstore_version=4.0.3", "rolling_upgrade"],
        ),
        (
            begin([STOP], looks={**INTERRUPTED, "node3": BARE}, gossip=running(), asked=NAMED),
            ["full_stop_upgrade -e stop_cluster=cluster1 -e lost=node3", "replace -e lost=node3"],
        ),
        (
            begin(looks=TWO, made=WITHOUT_NODE3, gossip={**SICK, "can_lose": 0}),
            ["rolling_upgrade -e stop_cluster=cluster1 -e lost=node3"],
        ),
    ],
)
def test_an_upgrade_that_lacks_a_machine_names_the_way_out(given, commands):
    assert list_commands(find_upgrade_refusal(*given)) == commands


@pytest.mark.parametrize(("can_lose", "asked"), [(1, NOTHING), (0, Asked(stop_cluster="cluster1"))])
def test_an_upgrade_goes_on_without_a_lost_machine(can_lose, asked):
    given = begin(looks=TWO, made=WITHOUT_NODE3, gossip={**SICK, "can_lose": can_lose}, asked=asked)
    assert find_upgrade_refusal(*given) == ""


@pytest.mark.parametrize(("value", "is_refused"), [("true", False), ("false", True)])
def test_the_switch_for_certificates_without_client_auth_counts_in_the_environment_too(value, is_refused):
    environment = {"EVENTSTORE_DISABLE_CLIENT_AUTH_EKU_VALIDATION": value}
    made = planned(eventstore_version="24.10.12", eventstore_discovery="seeds", eventstore_environment=environment)
    said = find_upgrade_refusal(*begin(gossip=serving("digitalSignature", "keyAgreement", "serverAuth"), made=made))
    assert ("without clientAuth" in said) is is_refused


ALL_BUT_LOST = {**SICK, "agreed": True, "can_lose": 0, "members": []}
UNTRACED = {host: {**RUNS, "last_versions": {}} for host in TWO}


@pytest.mark.parametrize(
    ("given", "commands"),
    [
        (begin([{**DOORS, "before": []}]), ["rolling_upgrade -e upgrade_accept=4.1.4"]),
        (
            begin(gossip=ALL_BUT_LOST, asked=Asked(stop_cluster="other"), looks=TWO, made=WITHOUT_NODE3),
            ["rolling_upgrade -e stop_cluster=cluster1 -e lost=node3"],
        ),
        (begin([STOP], gossip=SICK), ["full_stop_upgrade"]),
        (begin([STOP], gossip=SICK, asked=NAMED), ["start -e eventstore_version=4.0.3"]),
        (
            begin([STOP], gossip={**ALL_BUT_LOST, **DOWN}, asked=NAMED, looks=TWO, made=WITHOUT_NODE3),
            ["start -e eventstore_version=4.0.3 -e lost=node3"],
        ),
        (
            begin(looks={**UNTRACED, "node3": BARE}, gossip=running("", "4.0.3"), problems=[PROBLEM]),
            ["replace -e lost=node3 -e eventstore_version=4.0.3", "rolling_upgrade"],
        ),
        (begin(looks={**TWO, "node3": BARE}, gossip={**running(""), **DOWN}), ["recover"]),
        (begin(looks={**TWO, "node3": {**BARE, "running": [{}]}}, gossip=running("4.0.3")), []),
        (begin(looks={**TWO, "node3": {**BARE, "last_versions": {"x": "4.0.3"}}}, gossip=running("4.0.3")), []),
        (begin(gossip={**HEALTHY, "views": [{"name": "node1/database", "certificate": None}]}, made=LATER), []),
    ],
)
def test_the_first_obstacle_decides_what_is_advised(given: t.Any, commands: list[str]) -> None:
    refusal = find_upgrade_refusal(*given)
    assert (list_commands(refusal), bool(refusal)) == (commands, bool(commands))


def test_what_has_to_be_accepted_is_shown_with_the_refusal() -> None:
    assert "ONE WAY" in str(check(*["4.0.3.0"] * 3).lines)


@pytest.mark.parametrize(
    ("third", "abandon", "stops"), [("23.10.6", "", True), ("", "", False), ("23.10.6", "24.10.4", False)]
)
def test_tls_does_not_change_with_an_unknown_version_or_during_a_rollback(
    third: str, abandon: str, stops: bool
) -> None:
    gossip = {**HEALTHY, "members": members("23.10.6", "23.10.6", third), "quorum_size": 2, "cluster_size": 3}
    looks = {host: {**OPEN, "last_versions": {"x": "23.10.6"}} for host in HOSTS}
    assert bool(refusals.check({**gossip, "master": None}, TODAY, looks, Asked(abandon=abandon)).hop) is stops


def test_no_recovery_is_advised_if_any_problem_is_an_unknown_quorum() -> None:
    problems = [Problem(code, "", "").facts() for code in ("no-answer", "quorum-unknown", "no-answer")]
    (reason,) = _check_quorum({"problems": problems, "has_quorum": False}, {"cluster_name": "orders"})
    assert "has quorum is not known" in str(reason)


@pytest.mark.parametrize(
    ("hop", "abandon", "stopped", "why"),
    [
        ({}, "", "node2", ""),
        ({}, "", "node1", "no voting node runs 22.10.5"),
        ({}, "24.10.4", "", "it goes back"),
        ({"mode": STOP_ALL}, "", "", "stop together"),
        ({"to": "24.10.4"}, "", "", "would begin at event 0"),
        ({"from": "21.10.11"}, "", "", "cannot replicate"),
        ({"from": "5.0.8", "to": "5.0.11"}, "", "", "cannot make a switchover"),
        ({"from": "26.1.0", "to": "99.0.0"}, "", "", "does not know"),
    ],
)
def test_a_pause_needs_an_old_node_next_to_a_new_leader(hop: dict, abandon: str, stopped: str, why: str) -> None:
    hop = {**ROLL, "from": "22.10.5", "to": "23.10.6", "nodes": ["node1/database"], **hop}
    looks = {host: {**RUNS, "running": [] if host == stopped else [1]} for host in HOSTS}
    refusal = find_upgrade_refusal(
        *begin([hop], looks=looks, asked=Asked(pause=True, abandon=abandon, check=True), made=TODAY)
    )
    assert (bool(refusal), why in refusal) == (bool(why), True)


@pytest.mark.parametrize(("codes", "is_refused"), [(["lagging"], True), (["lagging", "cannot-replicate"], False)])
def test_logs_that_stand_still_prevent_a_hop_unless_it_is_their_cure(codes, is_refused):
    problems = [{**PROBLEM, "code": code} for code in codes]
    gossip = {**HEALTHY, "has_quorum": False, "is_stalled": True, "problems": problems}
    said = find_upgrade_refusal(*begin(gossip=gossip))
    assert ("takes no writes" in said, bool(said)) == (is_refused, is_refused)


@pytest.mark.parametrize("asked", [NOTHING, Asked(check=True)])
@pytest.mark.parametrize(("target", "is_told"), [("26.1.3", True), ("26.0.4", False)])
def test_an_upgrade_begins_by_saying_that_its_target_is_out_of_support(monkeypatch, asked, target, is_told):
    monkeypatch.setattr(refusals.support, "get_today", lambda: refusals.support.READ)
    monkeypatch.setattr(refusals.report, "plan_upgrade_route", lambda *_given, **_how: refusals.Way([{"to": target}]))
    monkeypatch.setattr(refusals, "find_upgrade_refusal", lambda *_given: "")
    lines = refusals.check(HEALTHY, PLAN, RUN, asked).lines
    assert [line[:35] for line in lines] == ["26.1 was supported until 2026-09-30"] * is_told
