# SPDX-License-Identifier: GPL-3.0-or-later
"""Which later events end the failure of a job, when it is tried again, and what the monitoring learns of it."""

from __future__ import annotations

import dataclasses
import json
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    ServiceError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import (
    calendar,
    health,
    results,
    setup,
    timers,
    units,
)
from es_manager import check, disks, jobs, metrics
from tests.unit.es_manager import test_heartbeat
from tests.unit.es_manager.test_heartbeat import DAY, HOUR, SCHEDULES, Host
from tests.unit.es_manager.test_metrics import NODE, facts, parse

host = test_heartbeat.host
FAILURE = results.Failure("failed", "")
DRILL = json.dumps({"event": "0@a", "has_read_stream": True, "event_time": 5, "restore_s": 6})


@pytest.fixture(params=["managed", "unmanaged"])
def any_host(request: pytest.FixtureRequest, host: Host, monkeypatch: pytest.MonkeyPatch) -> Host:
    """The notes of an unmanaged node are not in its data directory."""
    monkeypatch.setattr(state_files, "UNMANAGED_NOTES", host.folder / "notes")
    if request.param == "unmanaged":
        state_files.locate_outside(host.folder).mkdir(parents=True)
    return host


def read(host: Host, job: str) -> dict[str, t.Any]:
    return results.read_results(host.data)[job]


def list_faults(host: Host) -> list[str]:
    return health.list_faults(host.settings)


@pytest.mark.parametrize("job", units.BACKUP_JOBS)
def test_a_failure_outlasts_all_events_that_do_not_disprove_it(host: Host, job: str) -> None:
    results.note_failure(host.data, job, FAILURE)
    for event in (
        lambda: results.note_new_leader(host.data),
        lambda: results.note_absent_node(host.data),
        lambda: results.clear_proof(host.data, has_drilled=True, is_here=False),
        lambda: results.forget_repository(host.data),
        lambda: results.note_start(host.data, job),
        lambda: host.touch("last-backup"),  # the run can still fail
        lambda: results.clear_proof(host.data, has_drilled=True, is_here=True),
        lambda: results.note_interruption(host.data, job, is_on_purpose=False),
    ):
        host.wait(1)
        event()
        assert list_faults(host) == [f"the job {job} has failed"]
    assert health.judge_results(results.describe_jobs(host.data), {}) == []


def test_a_later_backup_ends_only_the_failure_of_the_job_backup(any_host: Host) -> None:
    for job in units.JOBS:
        results.note_failure(any_host.data, job, FAILURE._replace(retry_at=1))
    state_files.write_job_note(any_host.folder, "last-backup", "", any_host.now + 1)
    assert read(any_host, "backup")["code"], "a date in the future proves nothing"
    any_host.wait(2)
    assert [job for job in units.JOBS if not read(any_host, job)["code"]] == ["backup"]
    any_host.run("resume")
    assert any_host.started == ["send", "proof"]


def test_a_new_repository_has_not_been_verified_or_drilled(any_host: Host) -> None:
    any_host.touch(move_aside.LAST_PROOF, "last-backup", "last-uploaded")
    state_files.write_job_note(any_host.folder, results.LAST_DRILL, DRILL, any_host.now - 9)
    assert results.read_last(any_host.data)["drill"] == {"name": "0@a", "age": 9, "restore_s": 6}
    results.forget_repository(any_host.data)
    assert results.read_last(any_host.data).keys() == {"backup", "uploaded"}


def test_each_note_reaches_its_metric(any_host: Host) -> None:
    for moment, name in enumerate(("last-backup", move_aside.LAST_SENT, move_aside.LAST_PROOF, results.LAST_DRILL), 1):
        state_files.write_job_note(any_host.folder, name, DRILL, moment)
    for job in units.JOBS:
        results.note(any_host.data, job, "disk-full", "")
    with mock.patch.object(disks, "DISK_PATIENCE_S", 60):
        found = list(disks.Disks([any_host.folder]).read().values())
    text = metrics.render(facts(own=dataclasses.replace(NODE, disks=found)))
    names = [f"last_{kind}_timestamp" for kind in ("backup", "sent", "proof", "drill", "drill_event")]
    seen = parse(text)
    for value, name in enumerate([*names, "restore_estimate"], 1):
        assert seen[f"eventstore_machine_{name}_seconds"] == {("database",): value}
    problems = {job: results.report_failed_job(job, "", "es1", "es") for job in results.find_failed_jobs(text.encode())}
    assert len(problems) == len(units.JOBS)
    assert [job for job in problems if f"restart es-{job}" in problems[job].hint] == ["backup", "send", "proof"]


def turn_drills_off(host: Host) -> None:
    list(setup._end_drills(setup.Jobs({}, {}), json.dumps({**host.settings, "drill_dir": "/drills"})))


def test_a_failure_needs_no_drill_to_end_once_drills_are_turned_off(host: Host) -> None:
    state_files.write_job_note(host.folder, results.LAST_DRILL, DRILL, host.now)
    results.note_failure(host.data, "proof", FAILURE._replace(in_drill=True))
    assert list_faults(host) == ["the restore drill has failed"]
    results.note_failure(host.data, "proof", FAILURE)
    turn_drills_off(host)
    assert (list_faults(host), results.read_drill(host.data)) == (["the job proof has failed"], None)
    results.clear_proof(host.data, has_drilled=False, is_here=True)
    assert list_faults(host) == []


@pytest.mark.parametrize("is_shared", [False, True])
def test_a_fault_of_the_repository_outlasts_the_drills_that_found_it(host: Host, is_shared: bool) -> None:
    for _drill in range(2):
        results.note_failure(host.data, "proof", FAILURE._replace(in_drill=True, is_shared=is_shared))
    turn_drills_off(host)
    assert list_faults(host) == (["the job proof has failed"] if is_shared else [])
    results.clear_proof(host.data, has_drilled=False, is_here=False)
    assert list_faults(host) == []


@pytest.mark.parametrize("code", ["", "disk-full"])
def test_a_cancelled_scavenge_keeps_the_result_of_the_run_before(host: Host, code: str) -> None:
    results.note(host.data, "scavenge", code, "")
    results.note_start(host.data, "scavenge")
    with mock.patch.object(scavenge, "timers") as systemd:
        systemd.run_systemctl = lambda *_given: results.note_interruption(host.data, "scavenge", is_on_purpose=True)
        scavenge._stop_job("es-scavenge", host.data, check=False)
    last = read(host, "scavenge")
    assert (last["code"], last["stopped"], "running" in last) == (code, True, False)


@pytest.mark.parametrize("note", [results.note_new_leader, results.note_absent_node])
def test_a_repeated_note_does_not_extend_the_time_allowed(host: Host, note: t.Callable[[str], None]) -> None:
    results.note_new_leader(host.data)
    for _round in range(3):
        note(host.data)
        host.now += 200 if note is results.note_new_leader else HOUR / 2
    assert "behind" in str(list_faults(host))


def test_a_start_and_a_cancellation_each_end_the_former_state(host: Host) -> None:
    results.note_failure(host.data, "backup", FAILURE._replace(retry_at=1), is_stopped=True)
    results.note_start(host.data, "backup")
    assert read(host, "backup").keys() & {"stopped", "retry_at", "running"} == {"running"}
    results.note_cancellation(host.data, "backup")
    assert read(host, "backup").keys() & {"stopped", "retry_at", "running"} == {"stopped"}


@pytest.mark.parametrize("job", ["backup", "proof"])
def test_a_job_is_overdue_by_its_last_run_or_else_by_its_timer(host: Host, monkeypatch, job: str) -> None:
    monkeypatch.setattr(calendar, "read_schedule", lambda _text: calendar.Schedule("*-*-* 00:00:00", ""))
    host.settings["schedules"] = {job: "daily"}
    assert "es-resume.timer" in units.render_units("es", [], host.settings["schedules"])
    host.wait(2 * DAY)
    assert list_faults(host) == [f"the job {job} is overdue: it has missed a run"]
    monkeypatch.setattr(timers, "read_stamp", lambda _timer: host.now)
    assert list_faults(host) == []
    results.note_start(host.data, job)
    host.wait(2 * DAY)
    assert list_faults(host) == [f"the job {job} is overdue: its last run has not ended"]
    (host.folder / f"es-{job}.timer").unlink()
    assert "overdue" not in str(list_faults(host))


@pytest.mark.parametrize(
    ("schedule", "start", "end", "is_due"),
    [
        ("*-*-* 09:30:00 Asia/Tokyo", 0, HOUR, True),
        ("*-*-* 00:30:00 UTC", 1800, DAY, False),
        ("*-*-02 00:00:00 UTC", 0, 20 * DAY, True),
    ],
)
def test_a_missed_time_is_found(schedule: str, start: int, end: int, is_due: bool) -> None:
    assert calendar.is_due_between(schedule, start, end) == is_due


def test_each_node_of_a_host_is_judged(host: Host) -> None:
    host.settings["nodes"].append({"data": f"{host.data}/second"})
    assert list_faults(host) == [f"{host.data}/second has no database"]


def test_a_host_needs_no_backup_of_its_own_beside_peers_or_a_continuous_backup(host: Host) -> None:
    for peers, schedules in ((["es1"], SCHEDULES), (["es1", "es2"], {"backup": SCHEDULES["backup"]})):
        host.settings |= {"peers": peers, "schedules": schedules}
        assert list_faults(host) == []


@pytest.mark.usefixtures("host")
@pytest.mark.parametrize(("days", "weekday"), [([9, 1], ""), ([1.9], ""), ([7], "Mon ")])
def test_a_backup_is_not_old_while_the_next_may_be_running(days: list[float], weekday: str) -> None:
    assert health._judge_age([each * DAY for each in days], {"backup": weekday + SCHEDULES["backup"]}) == []


def test_the_file_of_a_manager_adds_the_cluster_to_the_check(host: Host) -> None:
    host.run("backup")
    with mock.patch.object(check, "_check", return_value=(1, "a node is down")):
        assert check.main(["--backups", "--config", f"{host.folder}/manager.yaml"]) == 1


@pytest.mark.parametrize(
    ("job", "error", "status"),
    [("proof", CorruptionError, 2), ("proof", StorageError, 1), ("backup", CorruptionError, 1)],
)
def test_only_a_corrupt_repository_ends_the_retries_before_a_download(
    host: Host, job: str, error: type, status: int
) -> None:
    with mock.patch.object(jobs, "verify_repository", side_effect=error("no")):
        assert (host.run(job, error("no")), list_faults(host)) == (status, [f"the job {job} has failed"])


def test_a_corrupt_download_is_blamed_on_the_repository(host: Host) -> None:
    jobs._record_costly_proof(host.data, results.Failure("restore-corrupt", ""), is_corrupt=False)
    results.clear_proof(host.data, has_drilled=False, is_here=False)
    assert list_faults(host) == []


def test_corruption_of_any_node_fails_only_the_job_verify(host: Host) -> None:
    host.settings["nodes"].append({"data": f"{host.data}/corrupt"})
    with mock.patch.object(jobs.last_verification, "read_faults", lambda db: db.name == "corrupt"):
        assert (host.run("verify"), host.run("backup")) == (2, 0)


@pytest.mark.parametrize("code", ["no-quorum", "replica-leaderless"])
def test_an_election_is_excused_on_a_voter_and_on_a_replica(host: Host, code: str) -> None:
    assert (host.run("backup", ServiceError("no", codes=[code])), list_faults(host)) == (1, [])


@pytest.mark.parametrize("is_scavenged", [False, True])
def test_a_node_that_is_down_or_being_scavenged_is_excused(host: Host, is_scavenged: bool) -> None:
    source = mock.Mock(data_dirs={"db": host.data})
    source.machine.find_activity.return_value = node_backup.Activity(is_scavenged, is_scavenged)
    assert host.run("backup", lambda _settings: node_backup.require_running_without_scavenge("es1", source)) == 1
    assert list_faults(host) == []


def test_a_node_that_is_not_in_sync_is_excused(host: Host) -> None:
    host.settings["cluster"]["endpoints"] = []
    with mock.patch.object(jobs, "_rank_nodes", return_value=([], [])):
        assert (host.run("backup", jobs.back_up), list_faults(host)) == (1, [])


def test_retries_slow_down_only_after_an_hour_and_if_the_job_resume_can_know(host: Host) -> None:
    for job in ("backup", "certificates"):
        results.note(host.data, job, "failed", "as release 2.6.0 has stored it")
        assert host.run(job, StorageError("no")) == 1
    host.wait(2 * HOUR)
    assert host.run("certificates", StorageError("no")) == 1
    with mock.patch.object(state_files, "write_job_note", side_effect=OSError(28, "No space left on device")):
        assert host.run("backup", StorageError("no")) == 1


def test_a_job_that_is_killed_after_hours_pauses_for_a_day(host: Host) -> None:
    results.note_failure(host.data, "backup", FAILURE)
    results.note_start(host.data, "backup")
    host.wait(5 * HOUR)
    assert (host.run("backup"), read(host, "backup")["retry_at"]) == (2, host.now + DAY)
