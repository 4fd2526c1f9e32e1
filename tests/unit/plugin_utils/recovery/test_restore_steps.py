# SPDX-License-Identifier: GPL-3.0-or-later
"""Which steps of a restore run on which host, and in which order."""

from __future__ import annotations

import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.filter.es_restore_tasks import es_restore_tasks
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import schedule
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.request import RestoreRequest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.run import RestoreRun
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.restore_steps import RestoreSteps

HOSTS = ("es1", "es2")
PLANNED = "look look es_preflight decide survey survey describe describe measure measure"
ENDED = "started started review review advise finish finish tidy tidy summarize"


class Cluster:
    """``done``: the steps of the coordinator, the other actions, and the states of es_service, for all hosts."""

    def __init__(self, folder: Path, plan: RestorePlan, answers: t.Mapping[str, Result], **request: t.Any) -> None:
        self.done: list[str] = []
        self.services: list[Result] = []
        self.shown: list[str] = []
        self.arguments: dict[str, Result] = {}  # the latest of each action
        self._answers, state = {"decide": {"named": "B"}, **answers}, RunState(str(folder))
        state.store("restore plan", vars(plan))
        node = {"service": "db", "config": "db.yaml", "environment": {}, "directories": []}
        node |= {"name": "db", "role": "voting"}
        machine: Result = {"nodes": [node], "manager": None, "software": {"home": "/opt", "executable": "db"}}
        machine |= {"timeout": 1, "leaving": False, **dict.fromkeys(("user", "group", "run_dir"))}
        cluster: t.Any = {"hosts": dict.fromkeys(HOSTS, machine), "cluster": {}, "provider": "systemd", "version": "1"}
        cluster |= {"cluster_name": "orders", "dns": None, "quorum_size": 1}
        options: Result = {"cluster": {"hold_arguments": {}, "override": "typed"}, "start_empty": False}
        options["checks"] = {"playbook": "restore"}
        variables: Result = {"ansible_facts": {}, "hostvars": {host: {} for host in HOSTS}}
        action: t.Any = types.SimpleNamespace(variables=variables, run_step=self._run_step, resolve=lambda it: it)
        self.machine, self.variables = machine, variables
        asked = RestoreRequest("orders", hosts=HOSTS, **request)
        shown: t.Any = types.SimpleNamespace(show=self.shown.append)

        def prepare(host: str) -> RestoreSteps:
            return RestoreSteps(action, options, RestoreRun(asked, cluster, host, shown, state, ""), self._coordinate)

        self.results: dict[str, list[Result]] = {}  # of each task, by host
        self._first = RestoreRun(asked, cluster, HOSTS[0], shown, state, "")
        self.hosts = [prepare(host) for host in HOSTS]

    def _run_step(self, name: str, arguments: Result, *, check: bool = False) -> Result:
        self.arguments[name] = arguments
        if name == "es_service":
            self.services.append(arguments["cluster"])
            name = f"try:{arguments['cluster']['override']}" if check else arguments["state"]
        self.done.append(name)
        return dict(self._answers.get(name, {}))

    def _coordinate(self, run: RestoreRun, step: str) -> Result:
        self.done.append(step)
        return dict(self._answers.get(f"{step} {run.host}", self._answers.get(step, {})))

    def run(self, *, only_plans: bool = False) -> str:
        for phase in ("find", "prepare") if only_plans else ("find", "prepare", "exchange"):
            self.run_tasks(schedule.list_tasks(phase, self._first))
        return " ".join(self.done)

    def run_tasks(self, tasks: list[Result]) -> None:
        for task in tasks:
            (step,) = task["steps"]
            results = self.results.setdefault(step, [])
            for host in self.hosts if task["file"] in ("restore_planning.yml", "restore_executing.yml") else ():
                results.append(host.do(step))
                if results[-1].get("failed") or results[-1].get("unreachable"):
                    raise ModuleFailed(results[-1])


def test_the_stop_is_tried_before_and_after_the_staging(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H", is_approved=True), {})
    tried = "try:orders try:orders stage stage try:typed try:typed"
    assert cluster.run() == f"{PLANNED} es_backlogs approve {tried} stopped stopped replace replace {ENDED}"
    assert [policy["hold_arguments"] for policy in cluster.services] == [{"backup_name": "B"}] * 8


def test_only_a_host_that_waits_receives_and_data_are_deleted_only_after_the_stop(tmp_path: Path) -> None:
    plan = RestorePlan("H", delete_data_on=["es2"], is_approved=True)
    done = Cluster(tmp_path, plan, {"stage es2": {"waits": True}}).run()
    assert "stage stage relay relay receive abandon abandon try:typed try:typed stopped stopped discard" in done
    assert "discard replace" in done


def test_a_run_that_finds_all_files_exchanged_stops_nothing(tmp_path: Path) -> None:
    plan = RestorePlan("H", must_stage=False, must_replace=False, is_approved=True)
    assert Cluster(tmp_path, plan, {}).run() == f"{PLANNED} approve {ENDED}"


def test_the_first_half_of_a_clone_only_plans(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H"), {"approve": {"worker": "es2"}}, clone_of="live")
    assert cluster.run(only_plans=True) == f"{PLANNED} approve"
    assert [result["worker"] for result in cluster.results["try_stop"]] == ["es2", "es2"]


def test_a_refused_trial_fails_and_keeps_the_earlier_warnings(tmp_path: Path) -> None:
    answers: dict[str, Result] = {"es_backlogs": {"warnings": ["skips"]}, "try:typed": {"failed": True, "msg": "no"}}
    cluster = Cluster(tmp_path, RestorePlan("H", is_approved=True), answers)
    with pytest.raises(ModuleFailed, match="no"):
        cluster.run()
    assert "stopped" not in cluster.done
    assert cluster.results["warn"][0]["warnings"] == ["skips"]


@pytest.mark.parametrize("step", ["stop", "start"])
def test_the_services_are_left_alone_without_an_approved_plan(tmp_path: Path, step: str) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H"), {})
    with pytest.raises(ServiceError, match="no approved plan"):
        cluster.hosts[0].do(step)
    assert not cluster.done


def test_each_needed_step_is_a_task_and_no_other(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H", backup="B", is_approved=True), {}, repository="/repository")
    cluster.run()
    tasks = " ".join(cluster.results)
    assert "survey download describe measure warn approve try_stop stage retry_stop stop replace start" in tasks
    assert "advise wait finish" in tasks


@pytest.mark.parametrize("asked", [{}, {"other_hosts": ["es3"]}, {"is_dry_run": True}, {"clone_of": "live"}])
def test_a_copy_of_the_playbook_of_2_5_0_does_the_same(tmp_path: Path, asked: Result) -> None:
    plan, only_plans = RestorePlan("H", is_approved=True), "is_dry_run" in asked or "clone_of" in asked
    copy = Cluster(tmp_path, plan, {}, **asked)
    copy.run_tasks(es_restore_tasks(HOSTS, asked.get("other_hosts", []), 5, only_plans))
    assert " ".join(copy.done) == Cluster(tmp_path, plan, {}, **asked).run(only_plans=only_plans)


@pytest.mark.parametrize("asked", [{"repository": "/repository"}, {"list_command": "list"}])
def test_off_site_storage_is_searched_once_before_the_source_is_chosen(tmp_path: Path, asked: Result) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H"), {}, until="5", **asked)
    assert "survey download describe" in cluster.run(only_plans=True)


@pytest.mark.parametrize(
    ("asked", "override"), [({"other_hosts": ["es3"]}, ""), ({"clone_of": "live", "clone_copy": "C"}, "orders")]
)
def test_only_the_trial_for_the_whole_cluster_assumes_consent(tmp_path: Path, asked: Result, override: str) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H"), {f"try:{override}": {"changed": True}}, **asked)
    assert cluster.run(only_plans=True).endswith(f"approve try:{override} try:{override} stage stage")
    assert not any(result["changed"] for result in cluster.results["try_stop"])


@pytest.mark.parametrize("failure", ["failed", "unreachable"])
@pytest.mark.parametrize("step", ["es_preflight", "approve", "stage", "stopped", "replace", "started"])
def test_nothing_follows_a_step_that_has_failed_or_lost_its_host(tmp_path: Path, step: str, failure: str) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H", is_approved=True), {step: {failure: True, "msg": "no"}})
    with pytest.raises(ModuleFailed):
        cluster.run()
    assert cluster.done.index(step) == len(cluster.done) - 1


def test_a_host_that_has_left_no_note_does_not_count_as_staged(tmp_path: Path) -> None:
    first = Cluster(tmp_path, RestorePlan("H", is_approved=True), {}).hosts[0]
    first.do("stage")
    with pytest.raises(ServiceError, match="state of this run"):
        first.do("abandon")


@pytest.mark.parametrize("diff", [{"after": "new"}, [{"after": "new"}]])
def test_the_play_learns_what_the_steps_have_done(tmp_path: Path, diff: object) -> None:
    answers: dict[str, Result] = {
        "es_preflight": {"ansible_facts": {"es_gossip": "old"}, "invocation": "secret"},
        "stage es2": {"waits": True},
        "started": {"changed": True, "diff": diff, "watched": 5},
    }
    cluster = Cluster(tmp_path, RestorePlan("H", is_approved=True), answers)
    cluster.run()
    first = {step: results[0] for step, results in cluster.results.items() if results}
    assert (first["start"]["changed"], first["start"]["diff"]) == (True, [{"after": "new"}])
    assert (first["advise"]["named"], first["advise"]["results"]) == ("B", [{"item": "db", "watched": 5}])
    assert first["relay"]["relays"]
    assert "secret" not in str(first)
    assert [step for step, result in first.items() if "ansible_facts" in result] == ["check_hosts", "try_stop"]
    assert cluster.variables["ansible_facts"] == {"es_gossip": "old"}
    cluster.hosts[0].do("require_hosts")  # the second half of a clone
    assert "named" not in cluster.hosts[0].do("look")


@pytest.mark.parametrize("value", ["", "given"])
def test_the_services_keep_the_account_and_version_of_their_host(tmp_path: Path, value: str) -> None:
    cluster, names = Cluster(tmp_path, RestorePlan("H", is_approved=True), {}), ("user", "group", "run_dir")
    cluster.machine.update(dict.fromkeys(names, value), version="2")
    cluster.run()
    given = cluster.arguments["es_service"]
    assert [given[name] for name in names if name in given] == ([value] * 3 if value else [])
    assert (given["version"], given["start_empty"], "files" in given) == ("2", False, False)
    assert cluster.arguments["es_backlogs"]["restore"]


@pytest.mark.parametrize("clone_of", ["", "live"])
def test_a_dry_run_does_not_claim_to_have_restored_anything(tmp_path: Path, clone_of: str) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H"), {}, is_dry_run=True, clone_of=clone_of)
    cluster.run(only_plans=True)
    assert ["would" in line for line in cluster.shown[:1]] == ([] if clone_of else [True])


@pytest.mark.parametrize(
    ("machine", "clone_of", "probed"),
    [({}, "", "db.yaml"), ({"nodes": []}, "", "/etc"), ({"platform": "windows"}, "", None), ({}, "live", None)],
)
@pytest.mark.parametrize("silent", ["", "timed out"])
def test_a_host_is_inspected_unless_it_is_silent(
    tmp_path: Path, machine: Result, clone_of: str, probed: str | None, silent: str
) -> None:
    answers: dict[str, Result] = {"es_probe": {"silent": silent}, "es_preflight": {"nodes": []}}
    cluster = Cluster(tmp_path, RestorePlan("H"), answers, clone_of=clone_of)
    cluster.machine.update({"platform": "linux", "config_dir": "/etc", **machine})
    expected = {"changed": False, "silent": silent} if probed and silent else {"nodes": []}
    assert cluster.hosts[0].inspect() == expected
    assert cluster.arguments.get("es_probe", {}).get("config") == probed


def test_a_silent_host_that_could_return_with_its_old_data_ends_the_restore(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H"), {})
    cluster.variables["hostvars"]["es2"] = {"preflight_look": {"silent": "timed out"}}
    with pytest.raises(TaskFailure, match="es2"):
        cluster.run()
    assert not cluster.done


def test_a_run_that_loses_its_hosts_has_said_that_the_nodes_stay_stopped(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, RestorePlan("H", is_approved=True), {"replace": {"unreachable": True, "msg": "gone"}})
    with pytest.raises(ModuleFailed, match="gone"):
        cluster.run()
    (said,) = cluster.shown
    assert ("they stay stopped" in said, said.endswith("eventstore.cluster.status`")) == (True, True)
