# SPDX-License-Identifier: GPL-3.0-or-later
"""Timers on a machine that an earlier release has set up. The action runs the real module, with an idle systemctl."""

from __future__ import annotations

import json
import os
import shutil
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_timers
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.modules import es_timers as module

Run = t.Callable[..., dict[str, t.Any]]


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, run_module) -> Run:
    for name in ("systemctl", "systemd-analyze"):
        (tmp_path / name).symlink_to(str(shutil.which("true")))
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    for name in ("BOOTED", "UNITS", "STAMPS"):
        monkeypatch.setattr(module, name, tmp_path)
    (tmp_path / "new.pyz").write_text("new")
    (tmp_path / "es-manager.pyz").write_text("old")
    monkeypatch.setattr(es_timers, "manager", lambda: str(tmp_path / "new.pyz"))

    def copy(_name: str, arguments: dict[str, str]) -> dict[str, t.Any]:
        assert not list(tmp_path.glob("*.service"))  # no unit may call the former program
        return {"dest": shutil.copy(arguments["src"], arguments["dest"])}

    def run(*, check: bool = False, **given: str) -> dict[str, t.Any]:
        places = {"eventstore_root": str(tmp_path), "eventstore_config_dir": str(tmp_path / "etc")}
        variables = {"eventstore_backup_schedule": "02:30", **places, **given}
        action = es_timers.ActionModule(MagicMock(args={}), *(MagicMock() for _argument in range(5)))
        made = plan({"es1": {"eventstore_int_ip": "10.0.0.1", **variables}})
        action.variables = {
            **variables,
            "preflight_plan": made,
            "inventory_hostname": "es1",
            "hostvars": {"es1": variables},
        }
        monkeypatch.setattr(action._templar, "template", lambda value: value)
        monkeypatch.setattr(action, "run_module", lambda arguments: run_module("es_timers", arguments, check=check))
        monkeypatch.setattr(action, "run_step", copy)
        return action.run_on_posix()

    (tmp_path / "etc").mkdir()
    return run


def test_timers_get_the_program_of_their_release_first(tmp_path: Path, run: Run) -> None:
    assert run(check=True)["changed"]
    assert (tmp_path / "es-manager.pyz").read_text() == "old"
    assert run()["changed"]
    assert (tmp_path / "es-manager.pyz").read_text() == "new"
    assert len(list(tmp_path.glob("*-job-resume.service"))) == 1
    assert not run()["changed"]


def test_a_command_of_release_2_0_with_several_steps_is_named_once(tmp_path: Path, run: Run) -> None:
    given = {"eventstore_backup_send": "mkdir /away; cp -a $BACKUP /away", "eventstore_backup_receive": "cp -a x y"}
    (tmp_path / "etc/jobs.json").write_text(json.dumps({"send": given["eventstore_backup_send"]}))
    assert [warning.split()[0] for warning in run(**given)["warnings"]] == ["eventstore_backup_send"]
    assert not run(**given).get("warnings")


def test_the_password_is_stored_only_for_a_scavenge(tmp_path: Path, run: Run) -> None:
    given = {"eventstore_admin_password": "hush-1"}
    run(**given)
    assert "hush-1" not in (tmp_path / "etc/jobs.json").read_text()
    run(**given, eventstore_scavenge_schedule="Sun 04:00")
    assert "hush-1" in (tmp_path / "etc/jobs.json").read_text()
