# SPDX-License-Identifier: GPL-3.0-or-later
"""Ignored variables are found, and stop the runs that need them. Whole runs: plays/test_own_playbooks.py."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import context

from ansible_collections.eventstore.cluster.plugins.action.internal import es_preflight
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import ignored
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.describe import describe_planned
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import ignored_variables, own_play
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.ignored_variables import list_unread_directories

OUR_PLAY, OWN_PLAY = str(Path(__file__).parents[4] / "playbooks/site.yml"), "/project/deploy.yml"
NEW, OLD = "26.0.4", "24.10.14"
COMMON = {"eventstore_version": NEW, "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
INVENTORY = {f"es{number}": {**COMMON, "eventstore_int_ip": f"10.0.0.{number}"} for number in (1, 2, 3)}


def test_a_command_may_name_several_playbooks(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    playbooks = ["eventstore.cluster.users"]
    for name in ("a/group_vars", "b/host_vars", "c/tasks", "running/group_vars"):
        (tmp_path / name).mkdir(parents=True)
        playbook = (tmp_path / name).with_name("site.yml")
        playbook.touch()
        playbooks.append(str(playbook))
    monkeypatch.setattr(context, "CLIARGS", {"args": playbooks})
    assert list_unread_directories(f"{tmp_path}/running") == [f"{tmp_path}/a", f"{tmp_path}/b"]


class Run:
    """A task on three hosts, in whose play ``asked`` is set for all of them."""

    def __init__(
        self, monkeypatch: pytest.MonkeyPatch, playbook: str, asked: dict[str, str], **variables: object
    ) -> None:
        def search(hosts: t.Sequence[str], _hostvars: object) -> tuple[list[ignored.Ignored], object]:
            found = []
            for host in hosts:
                found += [ignored.Ignored(host, name, name, ignored.IN_PLAY, value) for name, value in asked.items()]
            return found, INVENTORY

        task = mock.Mock(check_mode=False, **{"get_play.return_value.get_path.return_value": playbook})
        self.action = mock.Mock(_task=task, plan=plan(INVENTORY), host="es2", resolve=lambda value: value)
        self.action.variables = {"hostvars": INVENTORY, **variables}
        monkeypatch.setattr(ansible_internals, "find_task", lambda: task)
        monkeypatch.setattr(ignored_variables, "_has_own_playbook", lambda: True)
        monkeypatch.setattr(ignored_variables, "_search", search)

    def inspect(self, *versions: str) -> t.Any:
        """Return the results of preflight for hosts whose nodes have these versions. An empty one is a new host."""
        looks = {}
        for host, version in zip(INVENTORY, versions):
            node = describe_planned("database", "database", self.action.plan["hosts"][host]["nodes"][0], version or NEW)
            looks[host] = {"deployed": {"nodes": [{**node, "is_ours": True}] if version else [], "managers": []}}
        return looks

    def is_refused(self, *versions: str, is_upgrade: bool = False) -> bool:
        try:
            ignored_variables.require_asked_plan(self.action, self.inspect(*versions), is_upgrade=is_upgrade)
        except TaskFailure as failure:
            return "ignored-variable" in failure.result["codes"]
        return False


@pytest.mark.parametrize(
    ("playbook", "sets_up", "versions", "is_refused"),
    [
        (OWN_PLAY, False, ("", "", ""), True),
        (OWN_PLAY, False, (NEW, NEW, ""), True),
        (OWN_PLAY, False, (NEW, NEW, NEW), False),
        (OUR_PLAY, True, (NEW, "", NEW), True),
        (OUR_PLAY, False, ("", "", ""), False),
    ],
)
def test_a_play_that_can_deploy_gives_no_new_host_the_wrong_disk(
    monkeypatch: pytest.MonkeyPatch, playbook: str, sets_up: bool, versions: tuple[str, ...], is_refused: bool
) -> None:
    run = Run(monkeypatch, playbook, {"eventstore_data_dir": "/srv/big"}, preflight_sets_up=sets_up)
    assert run.is_refused(*versions) == is_refused


@pytest.mark.parametrize(
    ("versions", "is_refused"), [((NEW, NEW, OLD), True), ((OLD, NEW, NEW), True), ((NEW, NEW, NEW), False)]
)
def test_an_upgrade_needs_the_asked_archive_until_its_last_host(
    monkeypatch: pytest.MonkeyPatch, versions: tuple[str, ...], is_refused: bool
) -> None:
    run = Run(monkeypatch, OUR_PLAY, {"eventstore_archive": "package"})
    assert run.is_refused(*versions, is_upgrade=True) == is_refused


def test_preflight_refuses_such_an_upgrade_before_it_asks_a_node(monkeypatch: pytest.MonkeyPatch) -> None:
    run = Run(monkeypatch, OUR_PLAY, {"eventstore_archive": "package"})
    run.action.preflight_results = run.inspect(NEW, OLD, OLD)
    run.action.validate_argument_spec.return_value = (None, {"together": {"other_version": True}})
    monkeypatch.setattr(es_preflight.unplanned_variables, "warn_of_unread_directory", lambda _action: [])
    with pytest.raises(TaskFailure, match="eventstore_archive"):
        es_preflight.ActionModule._check_all_machines(run.action)
    run.action.run_step.assert_not_called()


@pytest.mark.parametrize(("playbook", "codes"), [("move_data", {"ignored-variable"}), ("status", set())])
def test_a_playbook_whose_goal_is_ignored_is_refused_for_each_host_of_its_play(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, playbook: str, codes: set[str]
) -> None:
    Run(monkeypatch, OUR_PLAY, {"eventstore_data_dir": "/srv/big"})
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    for _host in INVENTORY:  # all but the first get the verdict from a note
        problems = ignored_variables.check_playbook(playbook, INVENTORY, INVENTORY)
        assert {problem["code"] for problem in problems} == codes


def test_a_role_with_variables_of_its_own_does_no_work_on_a_new_host(monkeypatch: pytest.MonkeyPatch) -> None:
    run, work = Run(monkeypatch, OWN_PLAY, {"eventstore_data_dir": "/srv/big"}), mock.Mock(return_value={})
    run.action.run_step.return_value = run.inspect(NEW, "")["es2"]
    with pytest.raises(TaskFailure, match="eventstore_data_dir"):
        own_play.run_role(run.action, "distribution", work)
    work.assert_not_called()
    run.action.run_step.return_value = run.inspect(NEW, NEW)["es2"]
    own_play.run_role(run.action, "distribution", work)
    work.assert_called_once()


@pytest.mark.parametrize(("unprepared", "role"), [("es_machine", "distribution"), ("", "")])
def test_a_failed_role_names_an_earlier_one_only_if_that_has_not_run(
    monkeypatch: pytest.MonkeyPatch, unprepared: str, role: str
) -> None:
    action = Run(monkeypatch, OWN_PLAY, {}).action
    action.run_step = lambda name, _arguments, check: {"changed": check and name == unprepared}
    result = own_play.run_role(action, "services", lambda: {"failed": True, "msg": "no program"})
    assert "no program" in result["msg"]
    assert (f"the role eventstore.cluster.{role} has not prepared es2" in result["msg"]) == bool(role)
    assert result.get("codes", []) == (["role-missing"] if role else [])
