# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts of a restore report when one of them has failed, in this task or in an earlier play."""

from __future__ import annotations

import typing as t
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_restore_step
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import Result, RunState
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


def act(host: str, remaining: list[str], **given: object) -> Result:
    action: t.Any = es_restore_step.ActionModule(MagicMock(delegate_to=None), *(MagicMock() for _argument in range(5)))
    action.variables = {"inventory_hostname": host, "ansible_play_hosts_all": HOSTS, "ansible_play_batch": remaining}
    action.validate_argument_spec = lambda *_spec, **_rules: (None, {"step": None, "request": {}, "host": {}, **given})
    action._parse_request = MagicMock()
    return dict(action.act())


def test_a_host_that_failed_in_an_earlier_play_is_not_left_out() -> None:
    with pytest.raises(TaskFailure, match="es1 failed earlier in this run"):
        act("es2", ["es2"], step="inspect")


def test_only_the_host_that_is_lost_fails_and_all_report_their_changes() -> None:
    with ThreadPoolExecutor(len(HOSTS)) as pool:
        healthy, lost = pool.map(lambda host: act(host, HOSTS, steps=["stage", "relay"]), HOSTS)
    assert healthy == {"changed": True}
    assert (lost["failed"], lost["changed"], lost["msg"]) == (True, True, "es2 is gone")
