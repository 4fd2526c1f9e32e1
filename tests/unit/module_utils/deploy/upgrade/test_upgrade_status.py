# SPDX-License-Identifier: GPL-3.0-or-later
"""In the middle of an upgrade: when it stops, what is said of each machine, and whether there is a way back."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.status import (
    is_full_stop_interrupted,
    refuse_left_out_machines,
    report_upgrade_status,
)

HOSTS = ("node1", "node2", "node3")
PLAN = plan(
    {host: {"eventstore_int_ip": f"192.168.1.1{n}", "eventstore_version": "4.0.3"} for n, host in enumerate(HOSTS)}
)
DOOR = {"since": "4.0.0", "text": "it writes records", "going_back": "to 3.9.4 only"}
HOP = {"from": "3.4.0", "to": "4.0.3", "mode": "stop all", "nodes": [], "one_way": [DOOR]}
OLD, NEW = {"es-cluster1": "3.4.0"}, {"es-cluster1": "4.0.3"}


def look(versions, *, runs=False):
    return {"last_versions": versions, "running": [{"pid": 1}] if runs else []}


def status(*answers, looks, failures=(), hop=HOP):
    members = [{"name": f"{host}/database", "es_version": said} for host, said in zip(HOSTS, answers)]
    return report_upgrade_status({"members": members}, PLAN, hop, dict(zip(HOSTS, looks)), dict(failures))


STOPPED = [look(OLD)] * 3


@pytest.mark.parametrize(
    ("answers", "looks", "failures", "problem"),
    [
        (["", "", ""], STOPPED, {}, None),
        (["4.0.3.0", "4.0.3.0", ""], STOPPED, {}, None),
        (
            ["4.0.3.0", "3.4.0.0", ""],
            STOPPED,
            {},
            "node2/database (3.4.0.0) runs; it cannot form one cluster with nodes of 4.0.3",
        ),
        (["", "", "nonsense"], STOPPED, {}, "node3/database (nonsense) runs"),
        (["", "", ""], STOPPED[:2], {}, "node3 cannot be reached"),
        (["", "", ""], STOPPED, {"node2": "it ended"}, "node2: it ended"),
    ],
)
def test_it_stops_where_it_must(answers, looks, failures, problem):
    problems = status(*answers, looks=looks, failures=failures).problems
    assert len(problems) == (problem is not None)
    assert problem is None or problem in problems[0]


def test_in_a_roll_nodes_of_the_previous_version_run_rightly():
    answers = ["4.0.3.0", "3.9.4.0", "3.9.4.0"]
    for hop in ({**HOP, "mode": "rolling", "from": "3.9.4"}, None):
        result = status(*answers, looks=STOPPED, hop=hop)
        assert (result.problems, result.first) == ([], [])
        assert len(result.lines) == 4


def test_the_first_machine_failed_and_the_others_can_go_back():
    lines = status("", "", "", looks=[look(NEW), look(OLD), look(OLD)], failures={"node1": "it ended"}).lines
    assert lines[:3] == [
        "node1 is stopped; it last ran 4.0.3; it has failed",
        "node2 is stopped; it last ran 3.4.0",
        "node3 is stopped; it last ran 3.4.0",
    ]
    assert "It continues from here" in lines[3]
    assert "start -e eventstore_version=3.4.0 -e upgrade_abandon=4.0.3 -e release_hold=node2,node3 --limit" in lines[4]
    assert "node1 may have opened its database with 4.0.3" in lines[5]
    assert "preflight_last_version=3.4.0 -e release_hold=node1 --limit node1`" in lines[5]
    assert lines[6:] == ["it writes records; rollback: to 3.9.4 only"]


def test_a_full_stop_that_changes_tls_alone_goes_back_with_the_option():
    """The version is the same before and after it, so that no version leads back."""
    hop = {"from": "4.0.3", "to": "4.0.3", "tls": "insecure", "mode": "stop all", "nodes": [], "one_way": []}
    *machines, _again, back = status("", "", "", looks=[look(NEW)] * 3, hop=hop).lines
    assert len(machines) == 3
    assert "set eventstore_tls to insecure again, and run `ansible-playbook eventstore.cluster.site" in back
    assert len(status("4.0.3", "", "", looks=[look(NEW)] * 3, hop=hop).lines) == 4


def test_a_machine_whose_node_answers_in_the_new_version_is_named():
    lines = status("4.0.3.0", "", "", looks=STOPPED).lines
    assert "4.0.3 was started on node1" in lines[4]


def test_all_are_stopped_and_untouched():
    lines = status("", "", "", looks=STOPPED).lines
    assert "--limit node1,node2,node3" in lines[4]
    assert len(lines) == 5


@pytest.mark.parametrize(
    ("answers", "looks"),
    [
        (["4.0.3.0", "", ""], [look(NEW, runs=True), look(OLD), look(OLD)]),
        (["", "", ""], [look(NEW), look(NEW), look(OLD)]),
        (["", "", ""], [look(NEW), look(OLD)]),
        (["", "", ""], [look({}), look({}), look(OLD)]),
    ],
    ids=["a new one runs", "two touched", "unreachable", "unknown"],
)
def test_no_way_back_is_promised(answers, looks):
    lines = status(*answers, looks=looks).lines
    assert any("A rollback to 3.4.0 is not planned" in line for line in lines)
    assert not any("--limit" in line for line in lines)
    assert lines[-1] == "it writes records; rollback: to 3.9.4 only"


@pytest.mark.parametrize(
    ("left", "answer", "first"),
    [(HOSTS, "", ["node1"]), (("node1", "node3"), "", ["node2"]), (("node1", "node3"), "4.0.3.0", [])],
)
def test_the_new_version_is_tried_on_one_machine_and_again_on_the_same(
    left: tuple[str, ...], answer: str, first: list[str]
) -> None:
    hop = {**HOP, "nodes": [f"{host}/database" for host in left]}
    assert status("", answer, "", looks=STOPPED, hop=hop).first == first


@pytest.mark.parametrize("runs", [True, False])
def test_the_mark_of_a_full_stop_counts_only_while_machines_are_stopped(runs: bool) -> None:
    assert is_full_stop_interrupted({"node1": {**look(OLD, runs=runs), "full_stop_begun": True}}) is not runs


def test_the_stop_is_refused_only_if_a_machine_would_be_left_out() -> None:
    assert refuse_left_out_machines(PLAN, HOSTS) == ""
    assert all(word in refuse_left_out_machines(PLAN, HOSTS[:2]) for word in ("node3", "--limit"))


def test_only_a_host_that_has_lost_its_manager_is_deployed_again() -> None:
    hop, looks = {**HOP, "from": "5.0.11", "to": "20.10.6"}, [look({"es-cluster1": "5.0.11"})] * 3
    start, site = status(looks=looks, hop=hop, failures={"node1": "its service was refused"}).lines[4:6]
    assert ("cluster.start" in start, start.endswith("--limit node2,node3`")) == (True, True)
    assert ("cluster.site" in site, site.endswith("--limit node1`")) == (True, True)
