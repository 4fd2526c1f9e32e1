# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook status has seen on the machines, next to what the nodes say over HTTP."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan as make_plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import health
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.health import _find_machine_problems
from tests.doubles.gossip.answers import REFUSED, judge, node
from tests.doubles.steps import make_task

PLAN = {
    "cluster_name": "c",
    "quorum_size": 2,
    "version": "24.10.14",
    "hosts": {host: {"nodes": [{"name": "database", "role": "voting"}]} for host in ("a", "b", "c")},
}
END = "exited after 0.3 s (exit code 1): started again in 5 s"


def test_the_last_word_counts_only_of_nodes_that_do_not_answer():
    looks = {host: {"nodes": [{"name": "database", "reason": END}]} for host in ("a", "b")}
    (problem,) = _find_machine_problems({**looks, "c": {}}, PLAN, {"a/database"})
    assert (problem.code, problem.where, problem.text) == ("not-running", "b/database", f"it {END}")


def test_two_databases_are_one_problem():
    def look(database):
        return {"nodes": [{"name": "database", "database": database, "log_end": 5000}]}

    found = _find_machine_problems({"a": look("one"), "b": look("one"), "c": look("other")}, PLAN, ())
    assert [problem.code for problem in found] == ["two-databases"]


def report(in_sync, **nodes):
    seen = {"name": "database", "database": "one", "log_end": 5000, "history": "b@1"}
    looks = {host: {"nodes": [{**seen, **nodes.get(host, {})}]} for host in "abc"}
    names = {f"{host}/database" for host in in_sync}
    return [problem.code for problem in _find_machine_problems(looks, PLAN, names, names)]


def test_nodes_that_follow_one_leader_are_one_database_whatever_their_records_say():
    assert report("abc", c={"history": "original"}) == ["history-not-recorded"]
    assert report("ab", c={"history": "original"}) == ["two-databases"]
    assert report("ac", c={"history": "original"}) == ["two-databases"]
    assert report("abc", c={"database": "other"}) == ["two-databases"]


def test_only_the_node_that_missed_a_restore_is_to_rebuild_its_secondary_indexes():
    def advise(version):
        given = {"eventstore_version": version, "eventstore_discovery": "seeds", "eventstore_data_dir": "/my db"}
        planned = make_plan({host: {**given, "ansible_host": f"192.0.2.{ord(host)}"} for host in "abc"})
        return _find_machine_problems(looks, planned, names, names)[0].hint

    names, looks = {f"{host}/database" for host in "abc"}, {}
    for host, history in zip("abc", ["b@20261218T140500Z"] * 2 + ["original"]):
        node = {"name": "database", "database": "one", "log_end": 5000, "history": history}
        looks[host] = {"nodes": [node]}
    assert "stop --limit c`, then on c `rm -f '/my db/kurrent.dd'*[a-z]`, then" in advise("26.0.3")
    assert [advise(version).count("kurrent.dd") for version in ("26.0.3", "24.10.14")] == [1, 0]


def test_an_unfinished_restore_is_the_one_message_also_while_the_nodes_run():
    assert report("abc", a={"restore": "b@1"}) == ["restore-unfinished"]
    assert report("", a={"restore": "b@2", "history": "b@2"}) == ["restore-unfinished"]


def test_a_deleted_log_is_a_problem_of_the_health_and_its_command_names_the_machine():
    looks = {
        "a": {},
        "b": {"lost_logs": [{"pid": 7, "directory": "/db", "names": ["writer.chk"]}]},
    }
    (problem,) = _find_machine_problems({**looks, "c": {}}, PLAN, ())
    assert (problem.code, problem.remedies[0].commands[0].machine) == ("log-deleted", "b")


def test_an_unfinished_restore_on_any_node_explains_two_databases():
    assert "two-databases" not in report("", b={"database": "other", "restore": "b@1"})


@pytest.mark.parametrize("check", [True, False])
def test_only_a_real_start_excuses_a_slow_projection(monkeypatch, check):
    check_health = mock.Mock(return_value=health.Health())
    monkeypatch.setattr(health, "check_health", check_health)
    monkeypatch.setattr(health, "review_sites", lambda facts, *_hosts: facts)
    plan = {**PLAN, "endpoints": ["10.0.0.1:2113"], "tls": None}
    known = {"hostvars": {host: {} for host in "abc"}, "services_results": {"changed": True}}
    task = make_task({"preflight_plan": plan, "eventstore_admin_password": "secret", **known}, check=check)
    health.examine(task, judge(node(1, REFUSED), size=1), [])
    assert check_health.call_args.kwargs["watch"].after_start is not check
