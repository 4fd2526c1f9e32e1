# SPDX-License-Identifier: GPL-3.0-or-later
"""What the steps hand to the code for secrets, users, the ban, the record of variables and the long jobs.

The tests of that code call it directly, so they pass whatever a step gives it, and also if no step calls it.
"""

from __future__ import annotations

import contextlib
import mmap
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import Secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import reading
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.host_files import File
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import shut_out, systemd
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals, kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.kept_secrets import ABSENT, FOUND, Answer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import after_start, own_variables
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import access, bans, migrate, summary
from tests.doubles.steps import make_task, run_step
from tests.unit.plugin_utils.steps import test_deploy_steps
from tests.unit.plugin_utils.steps.test_deploy_steps import Host, make_plan

doubles = test_deploy_steps.doubles
KEPT = Secrets("admin", "generated", serial=1)
RECORD = File("/etc/eventstore/database.yaml.variables", "the record", 0o600)
# Each way in which a playbook or a role gives a host its configuration.
WRITERS = [
    ("deploy.prepare_files", {"starts": True}),
    ("deploy.prepare_files", {"starts": False}),
    ("deploy.prepare_files", {"suffix": ".26.1.0"}),
    ("deploy.write_files", {}),
    ("deploy.configure", {}),
    ("deploy.install", {}),
]


@pytest.mark.parametrize("playbook", ["", "site", "scale", "replace", "take_over", "promote"])
@pytest.mark.parametrize(("step", "options"), WRITERS)
def test_no_host_gets_its_configuration_before_the_secrets_and_the_record_of_variables(
    monkeypatch: pytest.MonkeyPatch, playbook: str, step: str, options: t.Any
) -> None:
    host = Host(playbook=playbook)
    monkeypatch.setattr(kept_secrets, "store", lambda _task: host.answer("secrets", None, True))
    monkeypatch.setattr(own_variables, "plan_record", lambda _task: (RECORD.path, RECORD.text))
    assert host.run(step, **options)["changed"]
    before = host.calls[: host.names.split().index("config")] if "config" in host.names.split() else host.calls
    assert ("secrets", None) in before
    assert ("update", ((RECORD,),)) in before


class Run:
    """A run whose hosts keep the ``files`` with secrets. Only the memory of the run and its ``play`` are real."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, **files: str) -> None:
        self.files, self.play = files, "first"
        monkeypatch.setattr(kept_secrets, "_MEMORY", mmap.mmap(-1, 2**16))
        monkeypatch.setattr(kept_secrets, "identify", lambda action: (action.cluster, action.hosts))
        monkeypatch.setattr(kept_secrets, "_ask_hosts", self._answer)
        monkeypatch.setattr(kept_secrets.host_calls, "call", self._write)
        monkeypatch.setattr(
            kept_secrets.logins, "visit_host", lambda _action, host: contextlib.nullcontext(make_action(host))
        )
        monkeypatch.setattr(ansible_internals, "identify_play", lambda: self.play)

    def _answer(self, _action: object, hosts: list[str]) -> dict[str, Answer]:
        return {host: Answer(FOUND, self.files[host]) if host in self.files else Answer(ABSENT) for host in hosts}

    def _write(self, action: t.Any, _write: object, _path: str, text: str, *_outdated: object, **_how: object) -> bool:
        self.files[action.host] = text
        return True


def make_action(*hosts: str, cluster: str = "orders") -> t.Any:
    """Return an action on the first of the hosts of a cluster."""
    plan = {"hosts": {host: {"platform": "linux", "config_dir": "/etc"} for host in hosts}}
    variables = {"ansible_play_hosts": hosts, "hostvars": {host: {} for host in hosts}}
    known = {"cluster": cluster, "plan": plan, "variables": variables}
    return SimpleNamespace(host=hosts[0], hosts=list(hosts), is_dry_run=False, **known)


def test_a_host_that_an_earlier_play_has_emptied_gets_the_secrets_again(monkeypatch: pytest.MonkeyPatch) -> None:
    run, action = Run(monkeypatch, a=KEPT.format(), b=KEPT.format()), make_action("a", "b")
    assert not kept_secrets.store(action)
    del run.files["a"]
    run.play = "second"
    assert (kept_secrets.store(action), run.files["a"]) == (True, KEPT.format())


def test_secrets_that_a_run_has_completed_replace_those_on_the_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    run, action = Run(monkeypatch, a=KEPT.format()), make_action("a")
    completed = Secrets("admin", kept_secrets.read(action).password, ca_key="new", serial=2)
    kept_secrets.remember(action, completed)
    assert (kept_secrets.store(action), run.files["a"]) == (True, completed.format())


@pytest.mark.parametrize(("hosts", "cluster"), [(["c"], "orders"), (["a"], "staging")])
def test_another_cluster_of_the_run_does_not_get_the_secrets(
    monkeypatch: pytest.MonkeyPatch, hosts: list[str], cluster: str
) -> None:
    Run(monkeypatch)
    kept_secrets.remember(make_action("a", "b"), KEPT)
    assert not kept_secrets.read(make_action(*hosts, cluster=cluster))
    assert kept_secrets.read(make_action("b", "a")) == KEPT


def test_the_next_run_knows_the_user_that_a_restore_has_made(monkeypatch: pytest.MonkeyPatch) -> None:
    run = Run(monkeypatch, a=KEPT.format())
    after_start.adopt_own_user(make_action("a", "b"))
    assert run.files == dict.fromkeys("ab", Secrets("ansible", "generated", serial=2).format())


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_the_ban_has_the_lost_address_and_those_of_the_other_hosts_and_the_next_run_finds_it(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, is_dry_run: bool
) -> None:
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    monkeypatch.setattr(systemd, "runs", lambda _provider: True)
    monkeypatch.setattr(systemd, "verify", lambda *_given: [])
    monkeypatch.setattr(shut_out.programs, "run", lambda _command: (0, "", ""))
    monkeypatch.setattr(shut_out.ip_filter, "list_passing", lambda *_given, **_how: [])
    monkeypatch.setattr(
        bans, "read_given", lambda *_given: Mock(read={"lost": ["10.0.0.8"], "destroyed_hosts": []}.get)
    )
    changes = {"10.0.0.3": 1, "10.0.0.9": 1}  # the inventory has the first again
    earlier = {"node2": {"deployed": {"ban_changes": changes, "nodes": [], "managers": []}}}
    monkeypatch.setattr(bans.fences, "collect_looks", lambda _task: earlier)
    task = make_task({"inventory_hostname": "node1", "preflight_plan": make_plan()}, check=is_dry_run)
    vars(task)["call"] = lambda function, *given, **how: function(*given, **how)
    assert bans.shut_out(task)["changed"]

    record: t.Any = {}
    reading._add_shut_out(record, [Mock(service="es-cluster1")])
    assert record.get("shut_out") == (None if is_dry_run else ["10.0.0.8", "10.0.0.9"])


@pytest.mark.parametrize("only_first", [False, True])
def test_a_restart_finishes_a_creation_but_only_a_deployment_applies_the_users(
    monkeypatch: pytest.MonkeyPatch, only_first: bool
) -> None:
    monkeypatch.setattr(access.first_passwords, "read_request", lambda _task: Mock(is_new=False))
    monkeypatch.setattr(access.first_passwords, "is_unfinished", lambda *_given: False)
    monkeypatch.setattr(after_start, "expects_first_quorum", lambda _task: False)
    monkeypatch.setattr(after_start.access, "update", lambda *_given: (["shop: created"], []))
    host = Host()
    host.answers["gossip_facts"] = {"ansible_facts": {"es_gossip": {"has_quorum": True}}}
    assert host.run("access.finish_deployment", only_first=only_first)["changed"] is not only_first


def test_the_users_of_a_deployment_depend_on_the_cluster_as_it_was_before(monkeypatch: pytest.MonkeyPatch) -> None:
    """A new cluster has a quorum by then, and would pass for an old one, which keeps its passwords and its ACL."""
    seen = []
    monkeypatch.setattr(summary, "plan_query", lambda *_given: {"until": "none", "wait_timeout": 0, "settle": 0})
    monkeypatch.setattr(summary, "finish", lambda task, _ending: seen.append(task.variables) or Mock(to_result=dict))
    host = Host()
    host.variables["ansible_facts"] = {"es_gossip": {"has_quorum": False}}
    host.run("deploy_services.prepare_wait")
    host.variables.update(ansible_facts={"es_gossip": {"has_quorum": True}}, __deploy_waited={})
    assert not host.run("deploy_services.conclude").get("failed")
    assert seen[0]["ansible_facts"]["es_gossip"] == {"has_quorum": False}


@pytest.mark.parametrize(
    ("other_hosts", "given", "calls"),
    [
        ([], {"scavenge_schedule": "daily"}, [("secrets", None), ("jobs", "node1")]),
        ([], {"look": {"deployed": {"timers": ["es-scavenge.timer"]}}}, [("secrets", None), ("jobs", "node1")]),
        ([], {}, [("secrets", None)]),
        (["node2"], {"scavenge_schedule": "daily"}, []),
    ],
)
def test_only_the_restore_of_a_whole_cluster_gives_each_host_and_its_jobs_the_login(
    monkeypatch: pytest.MonkeyPatch, other_hosts: list[str], given: t.Any, calls: t.Any
) -> None:
    host = Host(**given)
    monkeypatch.setattr(access.restore_host, "read_request", lambda _task: Mock(other_hosts=other_hosts))
    monkeypatch.setattr(kept_secrets, "survey", lambda _task: kept_secrets.SecretsSurvey("cluster1", [], KEPT.format()))
    monkeypatch.setattr(kept_secrets, "store", lambda _task: host.answer("secrets", None, True))
    monkeypatch.setattr(access.job_logins, "update", lambda _task, name: host.answer("jobs", name, False))
    host.run("access.store_login")
    assert host.calls == calls


def test_only_the_steps_that_a_migration_can_roll_back_go_on_without_a_host(monkeypatch: pytest.MonkeyPatch) -> None:
    now = Mock(rollback=None, old=Mock(held=[]), new=Mock(held=[]))
    monkeypatch.setattr(migrate, "_recall_situation", lambda _task: (now, None))
    monkeypatch.setattr(migrate, "_read_wish", lambda _task: None)
    monkeypatch.setattr(migrate, "list_hosts", lambda step, _now: [f"host of {step}"])
    monkeypatch.setattr(migrate.Progress, "begin", lambda *_given: Mock(steps=["greet", "stop"], guarded={"stop"}))
    tasks = [
        (task["run"], task["step"], task["hosts"], task["is_guarded"]) for task in run_step("migrate.decide")["tasks"]
    ]
    assert tasks == [("migrate.do", "greet", ["host of greet"], False), ("migrate.do", "stop", ["host of stop"], True)]
