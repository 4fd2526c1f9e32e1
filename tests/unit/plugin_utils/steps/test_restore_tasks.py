# SPDX-License-Identifier: GPL-3.0-or-later
"""Which steps of a restore run on which host, and in which order."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import clone_steps
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import access, clone, restore, restore_host
from tests.doubles import steps
from tests.unit.playbooks.yaml_tasks import list_tasks

HOSTS = ("es1", "es2")
PLANNED = "survey survey describe describe measure measure"
APPROVED = RestorePlan("H", named="B", is_approved=True)
CLONE = {"services_hold": "clone", "eventstore_clone_of": "live"}


@pytest.fixture(autouse=True)
def use_own_notes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(notes, "open_run_state", lambda: RunState(str(tmp_path)))


class Cluster:
    """``done``: the steps of the coordinator, the other modules, and the states of es_service, for all hosts."""

    def __init__(
        self, plan: RestorePlan = APPROVED, answers: t.Any = (), *, check: bool = False, **given: t.Any
    ) -> None:
        self.done: list[str] = []
        self.services: list[Result] = []
        self.results: dict[str, list[t.Any]] = {}  # of each task, by host
        self._answers, self._check = dict(answers), check
        node = {"service": "db", "config": "db.yaml", "environment": {}, "directories": [], "options": {"Db": "/db"}}
        node |= {"name": "db", "role": "voting"}
        self.machine: Result = {"nodes": [node], "manager": None, "software": {"home": "/opt", "executable": "db"}}
        self.machine |= {"platform": "linux", "timeout": 1, "leaving": False}
        self.machine |= dict.fromkeys(("user", "group", "run_dir"))
        hosts = dict.fromkeys([*HOSTS, *given.pop("others", ())], self.machine)
        cluster: Result = {"hosts": hosts, "cluster": {}, "provider": "systemd", "version": "1", "dns": None}
        cluster |= {"cluster_name": "orders", "quorum_size": 1}
        self.variables: Result = {"preflight_plan": cluster, "hostvars": {host: {} for host in hosts}}
        self.variables |= {"ansible_play_hosts_all": HOSTS, "ansible_play_batch": HOSTS, "services_hold": "restore"}
        self.variables |= {"stop_cluster": "typed", **given}
        run = restore_host.open_run(self.make_task())
        run.reset_state()
        run.store_plan(plan)

    def make_task(self, host: str = "es1") -> t.Any:
        task: t.Any = steps.make_task({**self.variables, "inventory_hostname": host}, check=self._check)
        task.run_step = self._run_module
        return task

    def _run_module(self, name: str, arguments: Result, *, check: bool = False) -> Result:
        if name == "es_service":
            self.services.append(arguments)
            name = f"try:{arguments['cluster']['override']}" if check else arguments["state"]
        self.done.append(name)
        return dict(self._answers.get(name, {}))

    def _coordinate(self, _task: object, run: t.Any, step: str) -> bool:
        self.done.append(step)
        if step == "stage":
            run.record_staging(waits=run.host in self._answers.get("waiting", ()))
        return False

    def run(self, *, only_plans: bool = False) -> str:
        with (
            mock.patch.object(restore_host, "coordinate", self._coordinate),
            mock.patch.object(restore.backlogs, "warn_of_restore", side_effect=lambda _task: self.done.append("warn")),
        ):
            for phase in (restore.prepare,) if only_plans else (restore.prepare, restore.exchange):
                for task in t.cast("t.Any", phase(self.make_task()))["tasks"]:
                    done = [restore.do(self.make_task(host), step=task["step"]) for host in task["hosts"]]
                    self.results[task["step"]] = done
            if not only_plans:
                self.results["start"] = [restore.start(self.make_task(host)) for host in HOSTS]
        return " ".join(self.done)


def test_the_stop_is_tried_before_and_after_the_staging() -> None:
    cluster = Cluster(restore_until="5", restore_discard="orders")
    tried = "try:orders try:orders stage stage confirm try:typed confirm try:typed"
    stopped = "confirm stopped confirm stopped"
    assert cluster.run() == f"{PLANNED} warn approve {tried} {stopped} replace replace started started"
    for call in cluster.services:
        finishing = {name: value for name, value in TaskContext.read(call).hold_arguments.items() if value}
        assert finishing == {
            "backup_name": "B",
            "restore_until": "5",
            "restore_discard": "orders",
            "stop_cluster": "typed",
        }
        assert (call["cluster"]["hold"], TaskContext.read(call).redefine, call["start_empty"]) == (
            "restore",
            ["version"],
            False,
        )


def test_files_are_relayed_before_the_stop_and_data_are_deleted_only_after_it() -> None:
    done = Cluster(RestorePlan("H", delete_data_on=["es2"], is_approved=True), {"waiting": ["es2"]}).run()
    assert "stage relay relay receive receive abandon abandon confirm try:typed" in done
    assert "stopped discard discard replace" in done


def test_a_run_that_finds_all_files_exchanged_stops_nothing() -> None:
    plan = RestorePlan("H", must_stage=False, must_replace=False, is_approved=True)
    assert Cluster(plan).run() == f"{PLANNED} approve confirm started confirm started"


def test_the_first_half_of_a_clone_only_plans() -> None:
    assert Cluster(RestorePlan("H"), **CLONE).run(only_plans=True) == f"{PLANNED} approve"


def test_the_second_half_of_a_clone_takes_its_copy_from_the_backups_of_this_cluster() -> None:
    task = Cluster(**CLONE).make_task()
    assert restore_host.read_request(task).source_cluster == "live"
    notes.keep(clone_steps.COPY, "C")
    assert restore_host.read_request(task).source_cluster == "orders"


@pytest.mark.parametrize("step", ["stop", "start"])
def test_the_services_are_left_alone_without_an_approved_plan(step: str) -> None:
    cluster = Cluster(RestorePlan("H"))
    with pytest.raises(ServiceError, match="no approved plan"):
        restore.start(cluster.make_task()) if step == "start" else restore.do(cluster.make_task(), step=step)
    assert not cluster.done


@pytest.mark.parametrize("variable", ["eventstore_backup_repository", "eventstore_backup_list"])
def test_off_site_storage_is_searched_once_before_the_source_is_chosen(variable: str) -> None:
    given: Result = {variable: "/somewhere", "restore_until": "5"}
    assert "survey download describe" in Cluster(RestorePlan("H"), **given).run(only_plans=True)


@pytest.mark.parametrize(("given", "override"), [({"others": ["es3"]}, "typed"), (CLONE, "orders")])
def test_only_the_trial_for_the_whole_cluster_assumes_consent(given: Result, override: str) -> None:
    notes.keep(clone_steps.COPY, "C")
    cluster = Cluster(RestorePlan("H"), {f"try:{override}": {"changed": True}}, **given)
    assert cluster.run(only_plans=True).endswith(f"approve try:{override} try:{override} stage stage")
    assert not any(result["changed"] for result in cluster.results["try_stop"])


@pytest.mark.parametrize("failure", ["failed", "unreachable"])
@pytest.mark.parametrize("step", ["try:orders", "try:typed", "stopped", "started"])
def test_a_call_of_es_service_that_has_failed_or_lost_its_host_fails_its_task(step: str, failure: str) -> None:
    cluster = Cluster(answers={step: {failure: True, "msg": "no"}})
    with pytest.raises(ModuleFailed, match="no"):
        cluster.run()
    assert cluster.done.index(step) == len(cluster.done) - 1


def test_the_play_learns_what_the_start_has_done() -> None:
    cluster = Cluster(answers={"started": {"changed": True, "diff": {"after": "new"}, "invocation": "secret"}})
    cluster.run()
    result = cluster.results["start"][0]
    assert (result["changed"], result["diff"], result["results"][0]["item"]) == (True, [{"after": "new"}], "db")
    assert "secret" not in str(result)


@pytest.mark.parametrize("given", [{}, CLONE])
def test_a_dry_run_does_not_claim_to_have_restored_anything(given: Result, capsys: pytest.CaptureFixture[str]) -> None:
    cluster = Cluster(RestorePlan("H"), check=True, ansible_play_hosts=HOSTS, **given)
    cluster.run(only_plans=True)
    assert not capsys.readouterr().out
    (clone if given else restore).summarize(cluster.make_task())
    assert "orders: would be" in capsys.readouterr().out


@pytest.mark.parametrize("playbook", ["restore", "clone"])
def test_a_dry_run_leaves_out_the_exchange_and_all_work_after_it(playbook: str) -> None:
    tasks = list_tasks(playbook)
    first = min(tasks.index(it) for it in tasks if it.vars.get("job_decides") == "restore.exchange")
    assert [task for task in tasks[first:] if "not ansible_check_mode" not in task.when] == tasks[-1:]


@pytest.mark.parametrize(
    ("platform", "given", "probed"), [("linux", {}, True), ("windows", {}, False), ("linux", CLONE, False)]
)
def test_a_linux_host_may_be_silent(platform: str, given: Result, probed: bool) -> None:
    cluster = Cluster(**given)
    cluster.machine["platform"] = platform
    with mock.patch.object(restore.preflight, "inspect") as inspect:
        restore.inspect(cluster.make_task())
    assert inspect.call_args.kwargs == {"may_be_silent": probed}


def test_a_host_that_failed_in_an_earlier_play_is_not_left_out() -> None:
    with pytest.raises(TaskFailure, match="es1 failed earlier in this run"):
        restore.inspect(Cluster(ansible_play_batch=["es2"]).make_task("es2"))


def test_a_silent_host_that_could_return_with_its_old_data_ends_the_restore() -> None:
    cluster = Cluster()
    cluster.variables["hostvars"]["es2"] = {"preflight_look": {"silent": "timed out"}}
    with pytest.raises(TaskFailure, match="es2"):
        restore.require_hosts(cluster.make_task())


def test_a_run_that_loses_its_hosts_has_said_that_the_nodes_stay_stopped(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(ModuleFailed, match="gone"):
        Cluster(answers={"stopped": {"unreachable": True, "msg": "gone"}}).run()
    assert "they stay stopped" in capsys.readouterr().out


@pytest.mark.parametrize("until", ["yesterday", "", None])
def test_an_invalid_point_is_not_taken_for_the_whole_backup(until: str | None) -> None:
    with pytest.raises(ConfigError, match="restore_until"):
        Cluster(restore_until=until)


def test_each_confirmation_permits_only_what_it_names() -> None:
    cluster = Cluster(
        check=True, others=["es3", "es4"], restore_again="again", restore_discard="discard", restore_until=0
    )
    cluster.variables["preflight_plan"]["lost"] = ["es4"]
    asked = restore_host.read_request(cluster.make_task())
    assert (asked.stop_cluster, asked.restore_again, asked.restore_discard) == ("typed", "again", "discard")
    assert (asked.other_hosts, asked.lost_hosts, asked.is_dry_run, asked.until) == (["es3"], ["es4"], True, "0")


def test_a_host_outside_of_the_limit_has_its_own_backups_and_need_not_answer() -> None:
    cluster = Cluster(others=["es3"], eventstore_backup_dir="/of es1")
    cluster.variables["hostvars"]["es3"] = {"eventstore_backup_dir": "/of es3"}
    task = cluster.make_task()
    visit = restore_host.open_run(cluster.make_task("es3"), restore_host.read_request(task))
    assert visit.locate_backups().path == "/of es3"
    with (
        mock.patch.object(restore, "visit_host", side_effect=AnsibleConnectionFailure("no route")),
        mock.patch.object(restore_host, "coordinate") as coordinate,
    ):
        restore.find(task)
    assert (coordinate.call_args.args[2], "es3 were not listed" in task.passed_on["warnings"][0]) == ("decide", True)


def test_a_step_that_replaces_data_asks_for_the_hold_of_this_run() -> None:
    runs.note_hold("es1", "db", "me")
    runs.note_hold("es2", "db", "another")
    run = restore_host.open_run(Cluster().make_task())
    assert run.order_stopped(run.nodes[0]).hold_owner == "me"


@pytest.mark.parametrize("given", [{}, {"eventstore_clone_of": "orders"}])
def test_only_a_cluster_that_is_marked_as_a_copy_is_cloned_to(given: Result) -> None:
    clone.require_mark(Cluster(**CLONE).make_task())
    with pytest.raises(TaskFailure, match="Nothing was cloned"):
        clone.require_mark(steps.make_task({"preflight_plan": {"cluster_name": "orders"}, **given}))


def test_a_clone_refuses_a_host_whose_data_are_elsewhere() -> None:
    problem = {"code": "data-left-behind", "text": "the node has them in /old", "hint": "", "subject": ""}
    with pytest.raises(TaskFailure, match="has them in /old"):
        clone.require_directories(steps.make_task({"preflight_look": {"problems": [problem]}}))


def test_a_clone_refuses_a_password_that_is_no_string() -> None:
    given: Result = {"eventstore_admin_password": "secret", "eventstore_users": [{"name": "a", "password": True}]}
    task = Cluster(**given).make_task()
    with pytest.raises(ConfigError, match="password as a string"):
        clone._read_logins(task)


@pytest.mark.parametrize(
    ("given", "command"),
    [
        ({"backup_name": "B"}, "the same command again"),
        ({"backup_name": "latest", "restore_again": "orders"}, "without `restore_again` and with `-e backup_name=B`"),
    ],
)
def test_a_failed_login_advises_a_command_that_only_finishes_the_restore(given: Result, command: str) -> None:
    with mock.patch.object(
        access.after_start, "finish_restore", return_value=access.after_start.AccessOutcome()
    ) as finish:
        access.finish_restore(Cluster(**given).make_task())
    assert command in str(finish.call_args.args[1])


def test_the_restore_of_some_hosts_leaves_the_users_and_the_jobs_alone() -> None:
    task = Cluster(others=["es3"]).make_task()
    assert (access.finish_restore(task), access.store_login(task)) == (None, None)


@pytest.mark.parametrize(
    "step", [access.finish_restore, access.store_login, clone.remove_copies, restore.finish, restore.summarize]
)
def test_a_failure_after_the_wait_says_once_how_to_undo(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], step: t.Any
) -> None:
    task, coordinator = Cluster().make_task(), mock.Mock()
    coordinator.advise.return_value = {"to_do": ["Take a backup.", "To undo the restore: this command"]}
    monkeypatch.setattr(restore_host, "make_coordinator", lambda *_given: coordinator)
    monkeypatch.setattr(restore.summary, "finish", mock.Mock())
    restore.wait(task)
    for name in ("open_run", "read_request"):
        monkeypatch.setattr(restore_host, name, mock.Mock(side_effect=ServiceError("it fails")))
    for _host in HOSTS:
        with pytest.raises(ServiceError, match="it fails"):
            step(task)
    assert capsys.readouterr().out.count("To undo the restore: this command") == 1
