# SPDX-License-Identifier: GPL-3.0-or-later
"""What the inventory says of backups reaches the modules and the jobs."""

from __future__ import annotations

import dataclasses
import json
import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import summary
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results, settings, setup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    host_setup,
    rclone,
    rclone_setup,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles.shared_repository import Bucket, bucket
from tests.unit.plugin_utils.deploy import test_job_timers
from tests.unit.plugin_utils.deploy.test_job_timers import CONTINUOUS, Run

__all__ = ["bucket"]
run, systemd = test_job_timers.run, test_job_timers.systemd
needs_systemd = test_job_timers.pytestmark


@needs_systemd
@pytest.mark.parametrize("schedule", ["02:30", ""])
def test_a_heartbeat_without_backups_causes_a_warning(run: Run, schedule: str) -> None:
    result = run(eventstore_backup_heartbeat="curl monitor", eventstore_backup_schedule=schedule)
    assert ("sends no heartbeat" in str(result.get("warnings"))) == (not schedule)


@needs_systemd
@pytest.mark.usefixtures("run")
def test_site_warns_of_a_closed_drill_directory_and_ignores_the_order_of_hosts(tmp_path: Path) -> None:
    def deploy(endpoints: str) -> t.Any:
        given = {"cluster": {"endpoints": list(endpoints)}, "drill_dir": "/drills", "nodes": [{"data": str(tmp_path)}]}
        return test_job_timers.apply(setup.Request("a", "/a", str(tmp_path / "etc/a"), {"backup": "02:30"}, given))

    with mock.patch.object(setup.access, "check_for_node", return_value=Problem("closed-directory", "closed", "")):
        assert "Restore drills will fail" in str(deploy("abc").warnings)
    assert [deploy(endpoints).is_changed for endpoints in ("cba", "ab")] == [False, True]


def test_an_empty_variable_also_applies_to_a_job_that_stays() -> None:
    stated = settings.list_stated_settings({"eventstore_backup_drill_dir": ""})
    kept = settings.keep_jobs(["proof"], {"schedules": {}}, {"drill_dir": "/drills", "drill": {}}, stated)
    assert kept.keys() == {"schedules"}


@pytest.mark.parametrize("job", ["continuous", "proof"])
def test_a_job_that_stays_keeps_its_repository_but_not_the_former_peers(job: str) -> None:
    kept = settings.keep_jobs([job], {"schedules": {}, "peers": ["a"]}, {"repository": "file", "peers": ["b"]})
    assert (kept["repository"], kept["peers"]) == ("file", ["a"])


def test_a_backup_that_stays_is_local_if_it_is_sent_or_has_no_repository() -> None:
    direct = {"schedules": {}, "repository": "file", "local": False}
    assert settings.keep_jobs(["backup"], direct, {"send": "cp"})["local"]
    assert "local" not in settings.keep_jobs(["backup"], {"schedules": {}}, direct, ["repository"])


def test_an_outage_does_not_give_the_jobs_the_proxy_of_a_login(monkeypatch) -> None:
    monkeypatch.setenv("https_proxy", "http://127.0.0.1:1")
    monkeypatch.setattr(rclone, "Rclone", lambda *_given: mock.Mock(is_reachable=lambda: False))
    wanted = Settings("store:backups", {"store": {"type": "s3"}})
    stored = dataclasses.replace(wanted, environment={"https_proxy": "http://127.0.0.1:2"})
    assert rclone_setup.choose_environment(wanted, stored, "orders") == stored


def test_a_clone_tests_its_original_without_the_login_and_stores_new_settings(bucket: Bucket, monkeypatch) -> None:
    monkeypatch.setenv("https_proxy", "http://127.0.0.1:1")
    monkeypatch.setattr(host_setup, "_can_write", lambda _files: "https_proxy" in os.environ)
    wanted, leave = Settings(str(bucket.root.parent)), host_setup.SetupPermissions(original="orders")
    (path := bucket.folder / "clone.json").write_text(Settings(str(bucket.folder / "former")).to_text())
    with mock.patch.object(rclone_setup, "choose_environment", return_value=wanted) as choose:
        assert "enough for a clone" in str(host_setup.set_up(wanted, "clone", path, leave, check=False))
    assert (choose.call_args.args[2], path.read_text()) == ("orders", wanted.to_text())
    monkeypatch.setattr(host_setup, "_can_write", mock.Mock(side_effect=AssertionError))
    assert host_setup._try_original(wanted, "clone", leave, is_stored=True, check=True)
    has_own = dataclasses.replace(wanted, ids={"clone": "a"})
    assert host_setup._try_original(has_own, "clone", leave, is_stored=True, check=False) is None


@needs_systemd
@pytest.mark.parametrize("change", [{"backup_heartbeat": "curl b"}, {"backup_heartbeat": ""}, {"backup_schedule": ""}])
def test_the_result_of_a_heartbeat_ends_with_its_command(run: Run, tmp_path: Path, change: dict[str, str]) -> None:
    given = {"eventstore_backup_heartbeat": "curl a"}
    run(**given)
    data = json.loads((tmp_path / "etc/jobs.json").read_text())["nodes"][0]["data"]
    os.makedirs(data, exist_ok=True)
    results.note_heartbeat(data, "failed", "")
    changed = {**given, **{f"eventstore_{name}": value for name, value in change.items()}}
    run(**given)
    run(**changed, check=True)
    assert "heartbeat" in results.read_results(data)
    run(**changed)
    assert "heartbeat" not in results.read_results(data)


@needs_systemd
def test_site_warns_of_a_send_command_in_the_background(run: Run) -> None:
    assert "outside quotes" in str(run(eventstore_backup_send="azcopy $BACKUP https://store?a=1&b=2")["warnings"])


@needs_systemd
def test_site_confirms_continuous_backup_the_drill_and_the_heartbeat(run: Run, tmp_path: Path) -> None:
    given = {"eventstore_backup_verify_schedule": "05:00", "eventstore_backup_drill_dir": str(tmp_path / "drill")}
    result = run(**CONTINUOUS, **given, eventstore_backup_heartbeat="curl t0ken")
    lines = summary._list_next_runs({"es1": result})
    assert lines[1].startswith("Next backup verification and restore drill: ")
    assert lines[2:] == ["Continuous backup: every 10s", "Heartbeat: every hour while the backups work"]
    assert "\nBefore=es-cluster1-database.service\n" in next(tmp_path.glob("*-continuous.service")).read_text()
    assert len(summary._list_next_runs({"es1": run(eventstore_backup_repository="")})) == 1
