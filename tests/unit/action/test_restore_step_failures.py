# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts of a restore report when one of them has failed, in this task or in an earlier play."""

from __future__ import annotations

import typing as t
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_restore_step
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result, RunState
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure

if t.TYPE_CHECKING:
    from pathlib import Path

HOSTS = ["es1", "es2"]


class Steps:
    """Each step changes something, and es2 is lost while it stages its files."""

    def __init__(self, action: es_restore_step.ActionModule, *_more: object) -> None:
        self._host, self.changed, self.warnings = action.host, False, list[str]()

    def do(self, step: str) -> None:
        self.changed = True
        if (self._host, step) == ("es2", "stage"):
            raise ServiceError("es2 is gone")

    def summarize(self, _steps: object) -> Result:
        raise AssertionError("the steps that were not done have left nothing to read")


@pytest.fixture(autouse=True)
def _run_without_hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_restore_step, "RestoreSteps", Steps)
    monkeypatch.setattr(es_restore_step.notes, "open_run_state", lambda: RunState(str(tmp_path)))
    monkeypatch.setattr(es_restore_step.ansible_internals, "identify_task", lambda: "task")


def act(host: str, remaining: list[str], invalid: Exception | None = None, **given: object) -> Result:
    action: t.Any = es_restore_step.ActionModule(MagicMock(delegate_to=None), *(MagicMock() for _argument in range(5)))
    action.variables = {"inventory_hostname": host, "ansible_play_hosts_all": HOSTS, "ansible_play_batch": remaining}
    action.validate_argument_spec = lambda *_spec, **_rules: (None, {"step": None, "request": {}, "host": {}, **given})
    action._parse_request = MagicMock(side_effect=invalid)
    return dict(action.act())


def test_a_host_that_failed_in_an_earlier_play_is_not_left_out() -> None:
    with pytest.raises(TaskFailure, match="es1 failed earlier in this run"):
        act("es2", ["es2"], step="inspect")


def test_only_the_host_that_is_lost_fails_and_all_report_their_changes() -> None:
    with ThreadPoolExecutor(len(HOSTS)) as pool:
        healthy, lost = pool.map(lambda host: act(host, HOSTS, steps=["stage", "relay"]), HOSTS)
    assert healthy == {"changed": True}
    assert (lost["failed"], lost["changed"], lost["msg"]) == (True, True, "es2 is gone")


@pytest.mark.parametrize(
    ("error", "changed"),
    [
        (TaskFailure("no", ["why"]), False),
        (ModuleFailed({"failed": True, "msg": "no", "codes": ["why"], "changed": True}), True),
    ],
)
def test_a_failure_keeps_its_codes_and_changes_and_the_earlier_warnings(
    monkeypatch: pytest.MonkeyPatch, error: Exception, changed: bool
) -> None:
    steps = MagicMock(changed=False, warnings=["earlier"], do=MagicMock(side_effect=error))
    monkeypatch.setattr(es_restore_step, "RestoreSteps", lambda *_arguments: steps)
    expected = {"failed": True, "msg": "no", "codes": ["why"], "changed": changed, "warnings": ["earlier"]}
    assert act("es1", ["es1"], steps=["stage"]) == expected


@pytest.mark.parametrize(("host", "step"), [("es1", "inspect"), ("es1", "look"), ("es2", "replace")])
def test_an_invalid_point_is_not_taken_for_success(host: str, step: str) -> None:
    with pytest.raises(ConfigError):
        act(host, HOSTS, invalid=ConfigError("is no time"), step=step)


@pytest.mark.parametrize(("variables", "directory"), [({"eventstore_backup_dir": "/of es2"}, "/of es2"), ({}, "")])
def test_a_delegated_step_reads_the_backups_of_its_target(variables: Result, directory: str) -> None:
    action: t.Any = es_restore_step.ActionModule(MagicMock(delegate_to="es2"), *(MagicMock() for _argument in range(5)))
    action.variables = {"inventory_hostname": "es1", "eventstore_backup_dir": "/of es1", "hostvars": {"es2": variables}}
    action.resolve = lambda value: value
    assert action._read_backup_directory() == directory


def test_each_confirmation_permits_only_what_it_names() -> None:
    action: t.Any = es_restore_step.ActionModule(MagicMock(check_mode=True), *(MagicMock() for _argument in range(5)))
    action.plan = {"cluster_name": "orders", "hosts": [*HOSTS, "es3"], "lost": ["es3"]}
    given = {name: name for name in es_restore_step._TEXTS}
    asked = action._parse_request({**given, "until": "0"}, ["es1"])
    assert (asked.stop_cluster, asked.restore_again, asked.restore_discard) == ("confirmed", "again", "discard")
    assert (asked.other_hosts, asked.lost_hosts, asked.is_dry_run, asked.until) == (["es2"], ["es3"], True, "0")
    assert (asked.repository, asked.repository_as_of) == ("", "")
