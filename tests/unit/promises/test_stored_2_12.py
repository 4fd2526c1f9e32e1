# SPDX-License-Identifier: GPL-3.0-or-later
"""What a cluster of release 2.12.0 can have: its units, its settings, and the traces of interrupted runs."""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import (
    calendar,
    mismatches,
    setup,
    timers,
    units,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import rclone, settings
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.keep_installed import (
    parse_command_version,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.processes import ServiceProcesses
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles import shared_repository
from tests.doubles.systemd import Systemd
from tests.unit.module_utils.recovery.exporting import test_export as export
from tests.unit.plugin_utils.steps import test_upgrade_projections as upgrade

if t.TYPE_CHECKING:
    from tests.conftest import RunModule

STORED = Path(__file__).with_name("stored") / "2.12.0"
JOBS = "es-orders-job"
SCHEDULES = {
    "backup": "02:30",
    "send": "",
    "scavenge": "Sun 04:00",
    "certificates": "",
    "verify": "Sat 01:00",
    "proof": "Mon 05:00",
}

bucket, cluster = shared_repository.bucket, upgrade.cluster


def copy(folder: str, target: Path) -> None:
    """Copy a stored folder whose files were in /srv/lab."""
    for path in (STORED / folder).iterdir():
        (target / path.name).write_text(path.read_text("utf-8").replace("/srv/lab", str(target)), "utf-8")


@pytest.mark.parametrize(
    ("service", "version", "log", "environment"),
    [
        ("es-orders-database", "26.1.0", "/var/log/event store", {"DOTNET_gcServer": "1", "NOTE": 'a "$b"'}),
        ("kurrentdb", "26.1.0", "/var/log/event store", {}),  # a drop-in
        ("es-old", "4.1.4", "/var/log/eventstore", {}),  # a manager, whose run_dir is below /var/run
    ],
)
def test_a_unit_is_read_back(
    monkeypatch: pytest.MonkeyPatch, service: str, version: str, log: str, environment: dict[str, str]
) -> None:
    monkeypatch.setattr(systemd, "UNITS", STORED / "units")
    found = systemd.read_installed(service)
    assert found
    assert service in systemd.list_installed_services()
    assert parse_command_version(systemd.read_installed_command(service)) == version
    assert systemd.read_installed_account(service) == ("eventstore", "eventstore")
    assert (list(found.writable), found.environment) == (["/var/lib/eventstore", log], environment)


def test_the_check_in_a_unit_understands_the_files_that_are_written_today(tmp_path: Path) -> None:
    """The unit stays as it is until playbook site runs, and other playbooks can come first."""
    unit = (STORED / "units/es-orders-database.service").read_text("utf-8")
    (line,) = [line for line in unit.splitlines() if line.startswith("ExecStartPre=")]
    *check, _config = shlex.split(line.partition("=")[2].replace("$$", "$"))
    config, db = str(tmp_path / "database.yaml"), tmp_path / "data"

    def start() -> tuple[int, str]:
        done = subprocess.run([*check, config], capture_output=True, text=True, check=False)
        return done.returncode, done.stderr.partition(" until")[0]

    db.mkdir()
    (db / "writer.chk").touch()
    history_marker.note_directory(config, str(db))
    history_marker.record(config, str(db), history_marker.make_mark("original", "26.1.0"))
    assert start() == (0, "")
    holds.acquire(config, "restore", "ann")
    assert start() == (78, "This node is held")


@pytest.fixture
def job_units(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Systemd:
    """A host on which the timers of all jobs run."""
    if not shutil.which("systemd-analyze"):
        pytest.skip("needs systemd-analyze")
    copy("job-units", tmp_path)
    host = Systemd(tmp_path, monkeypatch)
    host.active = {path.name for path in tmp_path.glob("*.timer")}
    host.enabled = set(host.active)
    return host


@pytest.mark.usefixtures("job_units")
def test_the_schedules_of_the_jobs_are_read_from_their_timers() -> None:
    found = timers.read_units(units.list_unit_files(JOBS))
    planned = {job: when and calendar.read_schedule(when).normalized for job, when in SCHEDULES.items()}
    planned["continuous"] = "10s"
    assert list(mismatches.compare_units(JOBS, planned, found)) == []
    (problem,) = mismatches.compare_units(JOBS, {**planned, "proof": planned["verify"]}, found)
    assert "Mon *-*-* 05:00:00" in problem.text


def test_no_unit_of_a_job_is_left_after_its_removal(job_units: Systemd) -> None:
    folder = job_units.folder
    done = setup.apply(setup.Request(JOBS, f"{folder}/program", f"{folder}/jobs.json", {}, {}), check=False)
    assert done
    assert done.is_changed
    assert (list(folder.glob(f"{JOBS}-*")), job_units.active, job_units.enabled) == ([], set(), set())


def test_an_interrupted_es_config_is_reported_and_finished(tmp_path: Path, run_module: RunModule) -> None:
    copy("unfinished-config", tmp_path)
    first, second = tmp_path / "first.yaml", tmp_path / "second.yaml"
    files = [{"path": str(path), "kind": "database", "options": {"StatsPeriodSec": 60}} for path in (first, second)]
    task = {"version": "26.0.3", "exclusive": False, "files": files}
    assert f"while it wrote {first}, {second}" in str(run_module("es_config", task)["warnings"])
    assert [yaml.safe_load(path.read_text("utf-8"))["StatsPeriodSec"] for path in (first, second)] == [60, 60]
    assert not (tmp_path / ".es_config-unfinished").exists()
    assert not run_module("es_config", task)["changed"]


def test_an_edited_section_is_read_and_edited_again(tmp_path: Path, run_module: RunModule) -> None:
    copy("edited-section", tmp_path)
    path = tmp_path / "kurrentdb.conf"
    stored = path.read_text("utf-8")
    task = {"path": str(path), "kind": "database", "version": "26.0.3", "exclusive": False}
    options = {"Archive": {"Enabled": False, "S3": {"Bucket": "orders"}}, "Licensing": {"LicenseKey": "not-a-key"}}
    assert run_module("es_config", {**task, "options": options})["changed"] is False
    assert run_module("es_config", {**task, "options": {"Licensing": {"LicenseKey": "another"}}})["changed"]
    assert path.read_text("utf-8") == stored.replace("not-a-key", "another")


@pytest.mark.parametrize(("folder", "has_level"), [("plain", False), ("log-level", True)])
def test_the_mark_of_a_reload_has_its_time_and_its_log_level(tmp_path: Path, folder: str, has_level: bool) -> None:
    copy(f"reloaded/{folder}", tmp_path)
    pid, reloaded_at = os.getpid(), int(time.time()) + 60
    os.utime(tmp_path / "kurrentdb.reloaded", (reloaded_at, reloaded_at))
    definition = Definition("kurrentdb", "database", ("/usr/bin/kurrentd",), run_dir=tmp_path, is_foreign=True)
    node = ServiceProcesses(
        definition, mock.Mock(), options=option_set("database", "26.0.3"), config=None, effective=None
    )
    assert node._had_log_level(pid, tmp_path / "kurrentdb.conf", time.time()) == has_level
    with mock.patch.object(node, "_find_changes", return_value=[]) as find_changes:
        node.find_reload_reasons(pid)
    find_changes.assert_called_once_with(pid, reloaded_at)


@pytest.mark.parametrize(("first_host", "state"), [("es1", "Stopped"), ("es2", "Running")])
def test_the_empty_list_of_one_host_says_that_the_projections_were_enabled(
    cluster: upgrade.Cluster, first_host: str, state: str
) -> None:
    """Only the note of es1 has the empty list. After it, a stopped projection is one that the operator has stopped."""
    cluster.first_note, cluster.note = (
        (STORED / "projections-enabled" / host / "database.yaml.upgrade").read_text("utf-8")
        for host in (first_host, "es2")
    )
    cluster.states["a/b"] = "Stopped"
    cluster.run("resume", old="4.1.4", new="4.1.4")
    assert cluster.states["a/b"] == state


def test_a_bandwidth_in_bytes_reaches_rclone(tmp_path: Path) -> None:
    stored = settings.load(str(STORED / "bandwidth/repository.json"))
    assert (stored.location, stored.environment) == ("/mnt/backups", {"https_proxy": "http://proxy.example.org:3128"})
    client = mock.Mock(settings=stored)
    rclone.Rclone.upload(client, tmp_path)
    assert "--bwlimit=2500000B" in client.run.call_args.args


def test_an_unfinished_export_keeps_its_chunks_and_is_finished(bucket: shared_repository.Bucket) -> None:
    shutil.rmtree(bucket.root)
    subprocess.run(["/bin/tar", "-xf", STORED / "unfinished-export/files.tar.xz", "-C", bucket.folder], check=True)
    chunk, truncate = bucket.folder / "copy/chunk-000000.000000", bucket.folder / "copy/truncate.chk"
    written = chunk.stat().st_mtime_ns
    assert truncate.is_dir()
    export.run(bucket)
    assert export.read_events(bucket) == "abcdefghij"
    assert (chunk.stat().st_mtime_ns, truncate.read_bytes()) == (written, b"\xff" * 8)
