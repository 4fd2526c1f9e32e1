# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts of a restore report when one of them has failed, in this task or in an earlier play."""

from __future__ import annotations

import typing as t
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.action.internal import es_restore_step
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import Result, RunState
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure

if t.TYPE_CHECKING:
    from pathlib import Path

HOSTS = ["es1", "es2"]


@pytest.fixture(autouse=True)
def _run_without_hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_restore_step.notes, "open_run_state", lambda: RunState(str(tmp_path)))


def act(host: str, remaining: list[str], invalid: Exception | None = None, **given: object) -> Result:
    action: t.Any = es_restore_step.ActionModule(MagicMock(delegate_to=None), *(MagicMock() for _argument in range(5)))
    action.variables = {"inventory_hostname": host, "ansible_play_hosts_all": HOSTS, "ansible_play_batch": remaining}
    action.validate_argument_spec = lambda *_spec, **_rules: (None, {"step": None, "request": {}, "host": {}, **given})
    action.plan = MagicMock()
    action._parse_request = MagicMock(side_effect=invalid)
    return dict(action.act())


def test_a_host_that_failed_in_an_earlier_play_is_not_left_out() -> None:
    with pytest.raises(TaskFailure, match="es1 failed earlier in this run"):
        act("es2", ["es2"], step="inspect")


def test_steps_do_not_share_a_task() -> None:
    with pytest.raises(TaskFailure, match="each needs its own task"):
        act("es1", HOSTS, phase=None, steps=["stage", "stop"])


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
