# SPDX-License-Identifier: GPL-3.0-or-later
"""The heartbeat and ``check --backups`` follow the jobs of a host, and a job that always fails slows down."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.node_backup import NodeBusy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import (
    calendar,
    health,
    results,
    setup,
    timers,
    units,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from es_manager import check, jobs

HOUR, DAY = 3600, 86400
SCHEDULES = {"backup": "*-*-* 02:30:00 UTC", "send": "", "continuous": "10s", "proof": "Sun *-*-* 05:00:00 UTC"}


class Host:
    """A host whose backups work at noon on a Monday. It has its own clock, and imitates systemd."""

    def __init__(self, folder: Path, patch: t.Callable[..., None]) -> None:
        self.folder, self.data, self.now = folder, str(folder), 20003.0 * DAY + 12 * HOUR
        self.units = dict.fromkeys(units.list_unit_files("es"), timers.Unit(True, is_active=True, is_enabled=True))
        self.units["es-send.timer"] = timers.Unit()
        self.settings = {"units": "es", "schedules": SCHEDULES, "heartbeat": f"touch {folder}/beat", "path": self.data}
        self.settings |= {"nodes": [{"name": "es1/database", "data": self.data}], "cluster": {"name": "orders"}}
        self.started: list[str] = []
        patch(time, "time", lambda: self.now)
        patch(os, "fsync", int)
        patch(systemd, "UNITS", folder)
        patch(timers, "STAMPS", folder)
        patch(timers, "read_units", lambda _names: self.units)
        patch(calendar, "read_schedule", lambda text: calendar.Schedule(text, ""))
        patch(jobs, "_start_job", lambda _settings, job: self.started.append(job))
        patch(check, "_limit_time", float)
        patch(check.signal, "setitimer", max)
        self.touch("writer.chk", "last-uploaded", "es-backup.timer", "es-proof.timer")
        results.note(self.data, "continuous", "", "")

    def touch(self, *names: str) -> None:
        for name in names:
            state_files.write_job_note(self.folder, name, "", self.now)

    def wait(self, seconds: float) -> None:
        self.now += seconds
        self.touch("last-uploaded")

    def run(self, job: str, effect: object = None) -> int:
        (self.folder / "jobs.json").write_text(json.dumps(self.settings))
        with mock.patch.dict(jobs._JOBS, {job: mock.Mock(side_effect=effect, return_value="done")}):
            return jobs.main([job, "--config", f"{self.folder}/jobs.json"])

    def beats(self) -> bool:
        (self.folder / "beat").unlink(missing_ok=True)
        assert self.run("resume") == 0
        has_beaten = (self.folder / "beat").exists()
        assert check.main(["--backups", "--config", f"{self.folder}/jobs.json"]) == (0 if has_beaten else 2)
        return has_beaten


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch.setattr)


def test_a_heartbeat_opens_no_connection_and_runs_no_rclone(host: Host) -> None:
    with (
        mock.patch.object(socket, "socket", side_effect=AssertionError),
        mock.patch.object(subprocess.Popen, "__init__", autospec=True, side_effect=subprocess.Popen.__init__) as start,
    ):
        assert host.beats()
    assert start.call_count == 1


@pytest.mark.parametrize("job", ["backup", "send", "continuous", "proof", "scavenge"])
def test_a_backup_job_that_has_failed_or_cannot_run_silences_it(host: Host, job: str) -> None:
    host.settings["schedules"] = {**SCHEDULES, "scavenge": "*-*-* 04:00:00 UTC"}
    results.note(host.data, job, "failed", "")
    results.note_start(host.data, job)
    results.note_absent_node(host.data)
    assert host.beats() == (job == "scavenge")
    results.note(host.data, job, "", "")
    assert host.beats()
    host.units[f"es-{job}.service" if job == "send" else f"es-{job}.timer"] = timers.Unit(is_loaded=job != "send")
    assert host.beats() == (job == "scavenge")


@pytest.mark.parametrize("name", ["writer.chk", "last-uploaded", "last-proof-failed"])
def test_lost_data_and_a_failed_verification_silence_it(host: Host, name: str) -> None:
    host.touch(name) if "failed" in name else (host.folder / name).unlink()
    assert not host.beats()


@pytest.mark.parametrize(("is_restarting", "allowed_s"), [(False, 310), (True, 3610)])
def test_late_uploads_silence_it(host: Host, is_restarting: bool, allowed_s: int) -> None:
    if is_restarting:
        results.note_absent_node(host.data)
    host.now += allowed_s
    assert host.beats()
    host.now += 1
    assert not host.beats()


@pytest.mark.parametrize("error", [GossipError("no quorum"), LeaseHeld("a stop"), NodeBusy("not in sync")])
def test_an_election_or_a_restart_is_excused_for_an_hour_and_excuses_nothing_else(host: Host, error: Exception) -> None:
    for beats in (True, True, False, False):
        assert (host.run("backup", error), host.beats()) == (1, beats)
        host.wait(HOUR / 2)
    for effect, beats in ((None, True), (error, True), (StorageError("full"), False), (error, False)):
        host.run("backup", effect)
        assert host.beats() == beats


@pytest.mark.parametrize("is_reboot", [True, False])
def test_a_long_backup_after_a_reboot_does_not_silence_it(host: Host, is_reboot: bool) -> None:
    results.note_interruption(host.data, "backup", is_on_purpose=not is_reboot)
    results.note_start(host.data, "backup")
    host.wait(3 * HOUR)
    assert host.beats() == is_reboot


@pytest.mark.parametrize(("job", "due_s"), [("backup", 14.5 * HOUR), ("proof", 5 * DAY + 17 * HOUR)])
def test_a_job_that_hangs_is_overdue_also_in_status(host: Host, job: str, due_s: float) -> None:
    host.settings["schedules"] = schedules = {job: SCHEDULES[job]}
    request = setup.Request("es", __file__, f"{host.folder}/jobs.json", schedules, {})
    results.note_start(host.data, job)
    for seconds, is_overdue in ((due_s + HOUR, False), (600, True)):
        host.wait(seconds)
        assert host.beats() != is_overdue
        problems = setup._inspect(request)
        assert any("overdue" in each.text for each in problems) == is_overdue
    host.touch(f"es-{job}.timer")  # a new schedule
    assert host.beats()


def test_the_only_host_needs_a_backup_as_recent_as_its_schedule(host: Host) -> None:
    host.settings |= {"peers": ["es1"], "schedules": {"backup": SCHEDULES["proof"]}}
    assert not host.beats()
    host.touch("last-backup")
    for days, beats in ((5, True), (2, False)):
        host.wait(days * DAY)
        host.run("backup")
        assert host.beats() == beats
    host.settings["schedules"] = {}
    assert not host.beats()


def test_a_backup_by_hand_ends_the_alarm(host: Host) -> None:
    host.touch("last-backup")
    host.run("backup", StorageError("full"))
    host.wait(1)
    assert not host.beats()
    host.touch("last-backup")
    assert host.beats()


@pytest.mark.parametrize(
    ("command", "said"), [("echo t0ken; t0ken", "127"), ("t0ken )", "with 2"), ("sleep 99", "stopped")]
)
def test_the_command_is_secret_and_limited_and_fails_nothing(host: Host, capfd, command: str, said: str) -> None:
    host.settings["heartbeat"] = command
    with mock.patch.object(health, "HEARTBEAT_S", 0 if said == "stopped" else 30):
        assert host.run("resume") == 0
    output = "".join(capfd.readouterr())
    assert (said in output, "t0ken" in output, health.list_faults(host.settings)) == (True, False, [])


def test_the_check_can_include_the_cluster_and_does_not_guess(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(check, "JOBS", host.folder / "jobs.json")
    monkeypatch.setattr(check, "_check", lambda _options: (1, "a node is down"))
    assert check.main(["--backups"]) == 3
    host.run("backup")
    assert (check.main(["--backups"]), check.main(["--backups", "es1:2113"])) == (0, 1)
    host.run("backup", StorageError("full"))
    assert check.main(["--backups", "--config", f"{host.folder}/exporter.yaml"]) == 2


@pytest.mark.parametrize("job", ["backup", "send", "scavenge", "verify"])
def test_a_job_that_always_fails_pauses_ten_times_as_long_as_it_runs(host: Host, job: str) -> None:
    def fail(_settings: object) -> None:
        host.wait(HOUR)
        raise StorageError("refused at the end")

    host.settings["schedules"] = {job: ""}
    assert [host.run(job, fail) for _attempt in range(3)] == [1, 1, 2]
    assert "RestartPreventExitStatus=2" in units.render_units("es", ["program"], {job: ""})[f"es-{job}.service"]
    for hours, started in ((9, []), (1, [job])):
        host.wait(hours * HOUR)
        with mock.patch.object(jobs.upload.Outbox, "list_waiting", return_value=["a backup"]):
            host.run("resume")
        assert host.started == started
    assert (host.run(job), host.run(job, fail)) == (0, 1)


def test_a_job_that_is_always_killed_silences_it_and_slows_down(host: Host) -> None:
    for _attempt in range(2):
        with pytest.raises(SystemExit):
            host.run("backup", SystemExit())
    assert not host.beats()
    host.wait(2 * HOUR)
    assert (host.run("backup"), host.run("backup"), host.beats()) == (2, 0, True)


def test_turning_drills_off_ends_their_alarm_but_moving_them_does_not(host: Host) -> None:
    results.note_failure(host.data, "proof", results.Failure("failed", "no space", in_drill=True))
    for wanted, beats in (({"drill_dir": "/larger"}, False), ({}, True)):
        list(setup._end_drills(setup.Jobs({}, wanted), json.dumps({**host.settings, "drill_dir": "/small"})))
        assert host.beats() == beats


def test_a_failed_drill_outlasts_later_failures_of_its_job(host: Host) -> None:
    for in_drill in (True, False, False):
        results.note_failure(host.data, "proof", results.Failure("failed", "", in_drill=in_drill))
    results.note_cancellation(host.data, "proof")
    for has_drilled in (False, True):
        results.clear_proof(host.data, has_drilled=has_drilled, is_here=True)
        assert host.beats() == has_drilled


def test_a_new_leader_can_be_restarted_before_it_has_read_the_repository(host: Host) -> None:
    results.note_new_leader(host.data)
    os.utime(host.folder / "last-uploaded", (0, 0))
    results.note_absent_node(host.data)
    for beats in (True, False):
        host.now += HOUR / 2
        assert host.beats() == beats


def test_an_outage_delays_a_long_upload_by_an_hour_at_most(host: Host) -> None:
    outage = results.Failure("backup-storage", "")
    results.note_failure(host.data, "send", outage)
    host.wait(3 * HOUR)
    assert jobs._record_failure(host.data, "send", outage, began=host.now - 3 * HOUR) == 2
    host.run("resume")
    assert host.started == ["send"]


def test_an_outage_during_the_downloads_gets_one_retry_after_a_day(host: Host) -> None:
    for retry_at in (host.now + DAY, None):
        jobs._record_costly_proof(host.data, results.Failure("backup-storage", ""), is_corrupt=False)
        assert results.read_results(host.data)["proof"].get("retry_at") == retry_at


def read_heartbeat(host: Host) -> t.Any:
    assert host.run("resume") == 0
    return results.describe_jobs(host.data)["jobs"]["heartbeat"]


def test_the_result_is_stored_without_the_address_and_keeps_the_time_of_the_last_success(host: Host) -> None:
    assert read_heartbeat(host) == {"code": "", "text": "sent the heartbeat", "sent_s": 0}
    host.wait(60)
    host.settings["heartbeat"] = "echo t0ken; t0ken"
    last = read_heartbeat(host)
    assert (last["code"], "not installed" in last["text"], last["sent_s"]) == ("failed", True, 60)
    assert "t0ken" not in (host.folder / "last-run-heartbeat").read_text()
    results.note(host.data, "send", "failed", "")
    assert read_heartbeat(host) == {"code": "", "text": "the job send has failed", "is_withheld": True, "sent_s": 60}


def test_a_stored_command_that_runs_in_the_background_does_not_count_as_sent(host: Host) -> None:
    host.settings["heartbeat"] = "true http://monitor/t0ken?status=up&msg=OK"
    last = read_heartbeat(host)
    assert (last["code"], "background" in last["text"], "t0ken" in last["text"]) == ("failed", True, False)


@pytest.mark.parametrize(
    ("command", "code"),
    [
        ('test "$https_proxy $http_proxy $SSL_CERT_FILE ${AWS_SECRET_ACCESS_KEY-none}" = "a b /ca none"', ""),
        ('test "${https_proxy-}" != a', ""),  # it has worked without the proxy, which cannot reach the service
        ("false", "failed"),
    ],
)
def test_the_command_gets_the_proxy_and_the_ca_of_the_repository(host: Host, monkeypatch, command, code) -> None:
    monkeypatch.delenv("AWS_SECRET_ACCESS_KEY", raising=False)
    given = {"https_proxy": "a", "HTTP_PROXY": "b", "RCLONE_CA_CERT": "/ca", "AWS_SECRET_ACCESS_KEY": "key"}
    (host.folder / "repository.json").write_text(Settings("/backups", environment=given).to_text())
    host.settings |= {"heartbeat": command, "repository": f"{host.folder}/repository.json"}
    assert read_heartbeat(host)["code"] == code


@pytest.mark.parametrize(
    ("blocks", "files", "beats"),
    [((9999, 5), (9, 9), False), ((9999, 999), (9, 0), False), ((9999, 999), (0, 0), True), ((0, 0), (0, 0), True)],
)
def test_a_full_data_disk_silences_it(host: Host, blocks: tuple[int, int], files: tuple[int, int], beats: bool) -> None:
    disk = mock.Mock(f_frsize=4096, f_blocks=blocks[0], f_bavail=blocks[1], f_files=files[0], f_favail=files[1])
    with mock.patch.object(os, "statvfs", return_value=disk):
        assert host.beats() == beats


@pytest.mark.parametrize("job", ["backup", "send", "proof"])
def test_a_failure_that_only_systemd_knows_silences_it(host: Host, job: str) -> None:
    results.note(host.data, job, "", "")
    host.wait(60)
    host.units[f"es-{job}.service"] = timers.Unit(is_loaded=True, failed_run_began=host.now)
    assert not host.beats()
    results.note_start(host.data, job)
    assert not host.beats()
    results.note_failure(host.data, job, results.Failure("no-quorum", "", is_waiting=True))
    assert host.beats()


@pytest.mark.parametrize(("result", "age_s"), [("exit-code", 60), ("oom-kill", 60), ("success", None)])
def test_systemd_dates_a_failed_run_from_the_boot(host: Host, result: str, age_s: int | None) -> None:
    with mock.patch.object(time, "monotonic", return_value=100):
        began = timers._date_failed_run({"Result": result, "ExecMainStartTimestampMonotonic": "40000000"})
    assert began == (host.now - age_s if age_s else 0)
