# SPDX-License-Identifier: GPL-3.0-or-later
"""Which steps of a restore run on which host, and in which order, whatever the number of forks."""

from __future__ import annotations

import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.filter.es_restore_tasks import es_restore_tasks
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.request import RestoreRequest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.run import RestoreRun
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.restore_steps import RestoreSteps

HOSTS = ("es1", "es2")
PLANNED = "look look es_preflight decide survey survey describe describe measure measure"
ENDED = "started started review review advise finish finish tidy tidy"


class Cluster:
    """``done``: the steps of the coordinator, the other actions, and the states of es_service, for all hosts."""

    def __init__(self, folder: Path, plan: RestorePlan, answers: t.Mapping[str, Result], **request: t.Any) -> None:
        self.done: list[str] = []
        self.services: list[Result] = []
        self._answers, state = {"decide": {"named": "B"}, **answers}, RunState(str(folder))
        state.store("restore plan", vars(plan))
        node = {"service": "db", "config": "db.yaml", "environment": {}, "directories": []}
        machine = {"nodes": [node], "manager": None, "software": {"home": "/opt", "executable": "db"}, "timeout": 1}
        machine |= dict.fromkeys(("user", "group", "run_dir"))
        cluster: t.Any = {"hosts": dict.fromkeys(HOSTS, machine), "cluster": {}, "provider": "systemd", "version": "1"}
        options = {"cluster": {"hold_arguments": {}, "override": "typed"}, "start_empty": False, "checks": {}}
        variables = {"ansible_facts": {}, "hostvars": {host: {} for host in HOSTS}}
        action: t.Any = types.SimpleNamespace(variables=variables, run_step=self._run_step, resolve=lambda it: it)
        asked = RestoreRequest("orders", hosts=HOSTS, **request)
        shown: t.Any = types.SimpleNamespace(show=lambda _line: None)

        def prepare(host: str) -> RestoreSteps:
            return RestoreSteps(
                action, options, lambda: RestoreRun(asked, cluster, host, shown, state, ""), self._coordinate
            )

        self.hosts = [prepare(host) for host in HOSTS]

    def _run_step(self, name: str, arguments: Result, *, check: bool = False) -> Result:
        if name == "es_service":
            self.services.append(arguments["cluster"])
            name = f"try:{arguments['cluster']['override']}" if check else arguments["state"]
        self.done.append(name)
        return dict(self._answers.get(name, {}))

    def _coordinate(self, run: RestoreRun, step: str) -> Result:
        self.done.append(step)
        return dict(self._answers.get(f"{step} {run.host}", self._answers.get(step, {})))

    def run(self, *, only_plans: bool = False) -> str:
        for task in es_restore_tasks(HOSTS, [], 5, only_plans):
            for step in () if task["steps"] == ["wait"] else task["steps"]:
                for host in self.hosts:
                    host.do(step)
        return " ".join(self.done)


def test_the_stop_is_tried_before_and_after_the_staging(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H", is_approved=True), {})
    tried = "try:orders try:orders stage stage try:typed try:typed"
    assert cluster.run() == f"{PLANNED} es_backlogs approve {tried} stopped stopped replace replace {ENDED}"
    assert [policy["hold_arguments"] for policy in cluster.services] == [{"backup_name": "B"}] * 8


def test_only_a_host_that_waits_receives_and_only_a_planned_one_deletes(tmp_path: Path) -> None:
    plan = RestorePlan("H", delete_data_on=["es2"], is_approved=True)
    done = Cluster(tmp_path, plan, {"stage es2": {"waits": True}}).run()
    assert "stage stage relay relay receive abandon abandon try:typed try:typed stopped stopped discard replace" in done


def test_a_run_that_finds_all_files_exchanged_stops_nothing(tmp_path: Path) -> None:
    plan = RestorePlan("H", must_stage=False, must_replace=False, is_approved=True)
    assert Cluster(tmp_path, plan, {}).run() == f"{PLANNED} approve {ENDED}"


def test_the_first_half_of_a_clone_only_plans(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H"), {"approve": {"worker": "es2"}}, clone_of="live")
    assert cluster.run(only_plans=True) == f"{PLANNED} approve"
    assert [host.summarize(["try_stop"])["worker"] for host in cluster.hosts] == ["es2", "es2"]


def test_a_refused_trial_fails_and_keeps_the_earlier_warnings(tmp_path: Path) -> None:
    answers: dict[str, Result] = {"es_backlogs": {"warnings": ["skips"]}, "try:typed": {"failed": True, "msg": "no"}}
    cluster = Cluster(tmp_path, RestorePlan("H", is_approved=True), answers)
    with pytest.raises(ModuleFailed, match="no"):
        cluster.run()
    assert "stopped" not in cluster.done
    assert cluster.hosts[0].warnings == ["skips"]


@pytest.mark.parametrize("step", ["stop", "start"])
def test_the_services_are_left_alone_without_an_approved_plan(tmp_path: Path, step: str) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H"), {})
    with pytest.raises(ServiceError, match="no approved plan"):
        cluster.hosts[0].do(step)
    assert not cluster.done


@pytest.mark.parametrize("others", [[], ["es3"]])
def test_with_fewer_forks_than_hosts_each_step_has_its_own_task(others: list[str]) -> None:
    few, enough = (es_restore_tasks(HOSTS, others, forks, only_plans=False) for forks in (1, 2))
    assert [(task["file"], *task["steps"]) for task in few] == [
        (task["file"], step) for task in enough for step in task["steps"]
    ]
    assert len(enough) < len(few)
