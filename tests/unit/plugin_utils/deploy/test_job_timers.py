# SPDX-License-Identifier: GPL-3.0-or-later
"""The timers follow the inventory. The host's code runs too, with a stand-in for systemctl."""

from __future__ import annotations

import functools
import json
import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import calendar, setup, timers
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd as service_systemd
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import job_timers
from tests.doubles.steps import make_task
from tests.doubles.systemd import Systemd

Run = t.Callable[..., dict[str, t.Any]]
BACKUP, SCAVENGE = "es-cluster1-job-backup.timer", "es-cluster1-job-scavenge.timer"
WEEKLY = {"eventstore_scavenge_schedule": "Sun 04:00", "eventstore_admin_password": "hush-1"}
CONTINUOUS = {
    "eventstore_continuous_backup": "10s",
    "eventstore_backup_repository": "/mnt/backups",
    "eventstore_version": "24.10.14",
    "eventstore_tls": "insecure",
}
UNDEFINED = "not defined"
FORGOTTEN = {"eventstore_backup_schedule": UNDEFINED}
IN_THE_VAULT = "{{ vault_password }}"
read_schedule = functools.cache(calendar.read_schedule)  # it starts a program

pytestmark = pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="needs systemd-analyze")


@functools.cache
def make_plan(**given: str) -> t.Any:
    return plan({"es1": {"eventstore_version": "3.4.0", "eventstore_int_ip": "10.0.0.1", **given}})


def template(value: t.Any) -> t.Any:
    if IN_THE_VAULT in str(value):
        raise AnsibleError("'vault_password' is undefined")
    return value


@pytest.fixture
def systemd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Systemd:
    monkeypatch.setattr(calendar, "read_schedule", read_schedule)
    return Systemd(tmp_path, monkeypatch)


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, systemd: Systemd) -> Run:
    del systemd
    (tmp_path / "new.pyz").write_text("new")
    (tmp_path / "es-manager.pyz").write_text("old")
    monkeypatch.setattr(job_timers, "manager", lambda: str(tmp_path / "new.pyz"))

    def copy(_name: str, arguments: dict[str, str]) -> dict[str, t.Any]:
        assert not list(tmp_path.glob("*.service"))  # no unit may call the former program
        return {"failed": not shutil.copy(arguments["src"], arguments["dest"])}

    def run(*, check: bool = False, inspect: bool = False, **given: str) -> dict[str, t.Any]:
        """Return the outcome together with the result of the task, or the problems, or the failure."""
        places = {"eventstore_root": str(tmp_path), "eventstore_config_dir": str(tmp_path / "etc")}
        places["eventstore_data_dir"] = str(tmp_path)
        if "eventstore_config_dir" in given:
            places["eventstore_config_dir"] = given["eventstore_config_dir"]
        variables = {"eventstore_backup_schedule": "02:30", **places, **given}
        variables = {name: value for name, value in variables.items() if value != UNDEFINED}
        made = make_plan(**(variables if "eventstore_continuous_backup" in given else places))
        task = make_task({**variables, "preflight_plan": made, "hostvars": {"es1": variables}}, check=check)
        monkeypatch.setattr(task._templar, "template", template)
        monkeypatch.setattr(task, "run_step", copy)
        try:
            if inspect:
                return {"problems": job_timers.inspect(task)}
            done = job_timers.set_up(task, check=check)
        except ModuleFailed as failure:
            return failure.result
        return {**done._asdict(), **job_timers.describe(done)}

    (tmp_path / "etc").mkdir()
    return run


def test_timers_get_the_program_of_their_release_first(tmp_path: Path, run: Run) -> None:
    assert run(check=True)["changed"]
    assert (tmp_path / "es-manager.pyz").read_text() == "old"
    assert run()["changed"]
    assert (tmp_path / "es-manager.pyz").read_text() == "new"
    assert len(list(tmp_path.glob("*-job-resume.service"))) == 1
    assert not run()["changed"]


def test_the_password_is_stored_only_for_a_scavenge(tmp_path: Path, run: Run) -> None:
    given = {"eventstore_admin_password": "hush-1"}
    run(**given)
    assert "hush-1" not in (tmp_path / "etc/jobs.json").read_text()
    run(**given, eventstore_scavenge_schedule="Sun 04:00")
    assert "hush-1" in (tmp_path / "etc/jobs.json").read_text()


def list_mismatches(run: Run, **given: str) -> list[str]:
    result = run(inspect=True, **given)
    assert {problem["code"] for problem in result["problems"]} <= {"job-mismatch"}
    return [problem["text"] for problem in result["problems"]]


def test_a_changed_timer_is_stopped_before_the_reload_and_counts_from_now(run: Run, systemd: Systemd) -> None:
    run(**WEEKLY)
    systemd.age_stamps()
    run(**{**WEEKLY, "eventstore_scavenge_schedule": "Mon 04:00"})
    assert systemd.commands[-3:] == [f"stop {SCAVENGE}", "daemon-reload", f"start {SCAVENGE}"]
    assert [systemd.has_new_stamp(timer) for timer in (SCAVENGE, BACKUP)] == [True, False]


def test_a_stopped_timer_is_reported_and_started_without_its_missed_runs(run: Run, systemd: Systemd) -> None:
    run(**WEEKLY)
    assert list_mismatches(run, **WEEKLY) == []
    systemd.age_stamps()
    systemd.active.remove(SCAVENGE)
    assert list_mismatches(run, **WEEKLY) == ["the job scavenge will not run: its timer is stopped"]
    assert run(check=True, **WEEKLY)["changed"]
    assert SCAVENGE not in systemd.active
    result = run(**WEEKLY)
    assert (result["changed"], result["warnings"][0].split()[:3]) == (True, [SCAVENGE, "was", "stopped,"])
    assert SCAVENGE in systemd.active
    assert systemd.has_new_stamp(SCAVENGE)
    systemd.commands.clear()
    assert (run(**WEEKLY)["changed"], systemd.commands) == (False, [])


def test_a_disabled_timer_is_reported_and_enabled_on_the_disk(run: Run, systemd: Systemd, monkeypatch) -> None:
    run()
    systemd.enabled.remove(BACKUP)
    assert list_mismatches(run) == ["the job backup will not run after the next boot: its timer is not enabled"]
    monkeypatch.setattr(atomic, "sync_tree", lambda path: systemd.commands.append(f"sync {path}"))
    assert run()["changed"]
    assert systemd.commands[-2:] == [f"enable {BACKUP}", f"sync {systemd.folder}"]


def test_a_job_that_waits_is_stopped_with_its_schedule(tmp_path: Path, run: Run, systemd: Systemd) -> None:
    run(**WEEKLY)
    systemd.active.add("es-cluster1-job-scavenge.service")
    assert list_mismatches(run)[0].startswith("the job scavenge still has a timer")
    removal, stop = run()["warnings"]
    assert removal == "The inventory no longer sets eventstore_scavenge_schedule, so its timer is removed"
    assert "scavenge_stop=true" in stop
    assert [name for name in (*systemd.active, *systemd.enabled) if "scavenge" in name] == []
    assert list(tmp_path.rglob("*scavenge.*")) == []
    assert list_mismatches(run) == []


def test_a_schedule_that_is_not_deployed_is_reported(run: Run) -> None:
    assert list_mismatches(run) == ["the job backup will not run: it is not installed"]
    run()
    assert list_mismatches(run, eventstore_backup_schedule="*-*-* 2:30:00") == []
    assert list_mismatches(run, eventstore_backup_schedule="03:00") == [
        "the job backup runs at *-*-* 02:30:00, but eventstore_backup_schedule is *-*-* 03:00:00"
    ]


def test_a_time_that_never_comes_is_deployed_with_a_warning(run: Run, systemd: Systemd) -> None:
    assert "no time in the future" in run(eventstore_backup_schedule="*-02-30 03:00")["warnings"][0]
    systemd.elapsed.add(BACKUP)
    assert "no time in the future" in list_mismatches(run, eventstore_backup_schedule="*-02-30 03:00")[0]


def test_a_rotated_password_is_reported_and_not_shown(run: Run) -> None:
    run(**WEEKLY)
    result = run(inspect=True, **{**WEEKLY, "eventstore_admin_password": "hush-2"})
    assert result["problems"][0]["text"].endswith("than the inventory for eventstore_admin_password")
    assert "hush" not in json.dumps(result)


@pytest.mark.parametrize("password", ["", IN_THE_VAULT])
def test_an_inspection_needs_no_password(run: Run, systemd: Systemd, password: str) -> None:
    run(**WEEKLY)
    systemd.active.remove(BACKUP)
    found = list_mismatches(run, **{**WEEKLY, "eventstore_admin_password": password})
    assert found == ["the job backup will not run: its timer is stopped"]


@pytest.mark.parametrize("name", ["etc/jobs.json", "es-manager.pyz"])
def test_a_file_that_a_power_cut_has_emptied_is_reported(tmp_path: Path, run: Run, name: str) -> None:
    run()
    (tmp_path / name).write_text("")
    assert list_mismatches(run) == [f"the scheduled jobs will fail: {tmp_path / name} is missing or corrupt"]


@pytest.mark.parametrize(("job", "left"), [("send", {}), ("backup", {"eventstore_backup_schedule": ""})])
def test_a_job_that_is_stopped_for_its_removal_is_named_and_has_not_failed(
    tmp_path: Path, run: Run, systemd: Systemd, job: str, left: dict[str, str]
) -> None:
    run(eventstore_backup_send="cp -a $BACKUP /away")
    note = tmp_path / f"last-run-{job}"
    systemd.active.add(f"es-cluster1-job-{job}.service")
    note.write_text(json.dumps({"job": job, "code": "interrupted"}))  # as the job does at SIGTERM
    run(check=True, **left)
    assert json.loads(note.read_text())["code"] == "interrupted"
    result = run(**left)
    assert json.loads(note.read_text())["code"] == ""  # no later run would end the alert
    assert result["warnings"][-1] == f"The job {job} has not finished, and is stopped because it is no longer scheduled"


def test_a_continuous_backup_that_site_would_refuse_is_left_out_and_reported(run: Run, systemd: Systemd) -> None:
    too_old = {**CONTINUOUS, "eventstore_version": "23.10.6"}
    (warning,) = run(**too_old)["warnings"]
    assert "gets no continuous backup" in warning
    assert BACKUP in systemd.active
    assert not any("continuous" in unit for unit in systemd.active)
    assert "needs version 24.10.0" in list_mismatches(run, **too_old)[-1]


def test_a_removed_continuous_backup_leaves_no_alert(tmp_path: Path, run: Run, systemd: Systemd) -> None:
    run(**CONTINUOUS)
    assert list_mismatches(run, **CONTINUOUS) == []
    systemd.active.add("es-cluster1-job-continuous.service")
    (tmp_path / "last-uploaded").touch()
    (tmp_path / "last-run-continuous").write_text('{"job": "continuous", "code": "backup-storage"}')
    assert not run(**{**CONTINUOUS, "eventstore_continuous_backup": ""}).get("warnings")
    assert not (tmp_path / "last-uploaded").exists()
    assert json.loads((tmp_path / "last-run-continuous").read_text())["code"] == ""


NONE = {"eventstore_backup_schedule": ""}


def test_a_bad_schedule_or_a_missing_secret_changes_nothing(
    tmp_path: Path, run: Run, systemd: Systemd, monkeypatch
) -> None:
    with pytest.raises(AnsibleError):
        run(eventstore_admin_password=IN_THE_VAULT)
    with pytest.raises(ConfigError, match="got 'other'"):
        setup.apply(setup.Request("a", "/a", "/a", {"other": ""}, {}), check=False)
    with mock.patch("shutil.copy", return_value=None):
        assert run()["failed"]
    systemd.refused.add("show")  # a host without timers does not depend on systemd
    assert "failed" not in run(**NONE)
    monkeypatch.setattr(service_systemd, "BOOTED", tmp_path / "absent")
    assert "does not run systemd" in run()["msg"]
    assert (run(**NONE)["changed"], systemd.commands, os.listdir(tmp_path / "etc")) == (False, [], [])


def test_a_diff_shows_the_retention_but_no_password_and_no_command(run: Run) -> None:
    def name_secrets(word: str) -> dict[str, str]:
        commands = {f"eventstore_backup_{name}": f"{word}-{name}" for name in ("send", "list", "heartbeat")}
        return {**WEEKLY, **commands, "eventstore_admin_password": f"{word}-password"}

    added = run(**name_secrets("hush"), eventstore_backup_keep="417")["diff"]
    (changed,) = run(check=True, **name_secrets("hush-new"), eventstore_backup_keep="3")["diff"]
    before, after = (set(changed[side].splitlines()) for side in ("before", "after"))
    assert "keep: 417" in before
    masked = {f"{name}: ******** (new value)" for name in ("send", "list", "heartbeat", "password")}
    assert after - before == {"keep: 3", *masked}
    assert "hush" not in str([added, changed, run(**NONE)["diff"]])


def test_the_secrets_are_private_and_go_with_the_last_timer(
    tmp_path_factory: pytest.TempPathFactory, tmp_path: Path, run: Run, systemd: Systemd, monkeypatch
) -> None:
    config = tmp_path_factory.mktemp("etc") / "jobs.json"  # not among the units
    run = functools.partial(run, eventstore_config_dir=str(config.parent))
    added = run(**WEEKLY)
    assert [path.stat().st_mode & 0o777 for path in (config, tmp_path / BACKUP)] == [0o600, 0o644]
    shown = {each["after_header"]: (each["before"], each["after"]) for each in added["diff"]}
    assert (shown[str(config)][0], "\npassword: ********\n" in shown[str(config)][1]) == ("", True)
    assert shown[str(tmp_path / BACKUP)] == ("", (tmp_path / BACKUP).read_text())
    (tmp_path / f"stamp-{SCAVENGE}").unlink()
    systemd.commands.clear()
    monkeypatch.setattr(atomic, "sync_tree", lambda _path: systemd.commands.append("sync"))
    run(**NONE)
    assert {command.rpartition(".")[2] for command in systemd.commands[:-2]} == {"timer"}
    assert (systemd.commands[-2:], config.exists(), list(tmp_path.glob("*-job-*"))) == (
        ["daemon-reload", "sync"],
        False,
        [],
    )
    assert list_mismatches(run, **NONE) == []


def test_a_running_job_outlasts_a_new_schedule_and_is_stopped_after_its_timer(
    tmp_path: Path, run: Run, systemd: Systemd
) -> None:
    job = BACKUP.replace("timer", "service")
    run()
    systemd.active.add(job)
    (tmp_path / "last-uploaded").touch()
    with mock.patch.object(atomic, "sync_tree") as sync:
        assert not run(eventstore_backup_schedule="03:00").get("warnings")
    assert (job in systemd.active, sync.called, (tmp_path / "last-uploaded").exists()) == (True, True, True)
    (tmp_path / "etc/jobs.json").unlink()
    systemd.commands.clear()
    run(**NONE)
    assert systemd.commands.index(f"stop {BACKUP}") < systemd.commands.index(f"stop {job}")


def test_the_reload_and_the_sync_of_a_killed_run_are_made_up(
    tmp_path: Path, run: Run, systemd: Systemd, monkeypatch
) -> None:
    read, synced = timers.read_units, []
    planned = run()["next_runs"]
    waiting = read([BACKUP])[BACKUP]._replace(needs_reload=True, next_run="soon")
    monkeypatch.setattr(timers, "read_units", lambda names: {**read(names), BACKUP: waiting})
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.readlink(f"/proc/self/fd/{descriptor}")))
    systemd.commands.clear()
    assert (run()["next_runs"], systemd.commands) == ({"backup": "soon"}, ["daemon-reload"])
    assert synced == [str(tmp_path / "es-manager.pyz"), str(tmp_path)]
    waiting = waiting._replace(is_active=False)
    assert run()["next_runs"] == planned == {"backup": read_schedule("02:30").next_run}


def test_a_missing_file_and_foreign_settings_are_reported(tmp_path: Path, run: Run) -> None:
    run()
    (tmp_path / "etc/jobs.json").write_text("[]")
    assert "jobs.json is missing or corrupt" in list_mismatches(run)[0]
    assert "corrupt" not in str(list_mismatches(run, **NONE))
    with mock.patch.object(setup, "parse_json", side_effect=OSError):
        assert "jobs.json is missing" in list_mismatches(run)[0]
    (tmp_path / "es-manager.pyz").unlink()
    assert "es-manager.pyz is missing" in list_mismatches(run)[0]


def test_backups_are_left_only_to_hosts_that_stay_and_have_the_same_schedule() -> None:
    times = {"es1": "02:30", "es2": "02:30", "es3": "03:00", "es4": "02:30", "es5": None}
    known = {"hostvars": {host: {"eventstore_backup_schedule": when} for host, when in times.items()}}
    known["preflight_plan"] = {"hosts": {host: {"leaving": host == "es4"} for host in times}}
    readers = job_timers.read_cluster(list(times), known["hostvars"])
    for host, peers in (("es1", ["es1", "es2"]), ("es5", None)):
        assert job_timers._find_peers(make_task({**known, "inventory_hostname": host}), readers) == peers


def test_no_secret_of_the_settings_is_in_an_error(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    failure = ModuleFailed({"failed": True, "msg": "got hush-1 hush-hush-2"})
    monkeypatch.setattr(host_calls, "call", mock.Mock(side_effect=failure))
    said = run(**WEEKLY, eventstore_backup_send="curl https://me:hush-hush-2@example.org/")["msg"]
    assert ("got" in said, "hush" in said) == (True, False)


def test_the_continuous_backup_is_left_out_only_where_it_is_impossible(run: Run, monkeypatch) -> None:
    plan_here = make_plan
    elsewhere = {"continuous_backup_problems": [{"where": "es2", "text": "too old"}]}
    monkeypatch.setitem(globals(), "make_plan", lambda **given: {**plan_here(**given), **elsewhere})
    result = run(**CONTINUOUS)
    assert ("continuous" in result["jobs"], result["warnings"]) == (True, [])


def test_settings_count_by_their_content_and_a_job_needs_no_time(tmp_path: Path, systemd: Systemd) -> None:
    settings = {"nodes": [{"data": str(tmp_path)}], "keep": 7}
    request = setup.Request("a", "/a", str(tmp_path / "a"), {"backup": "02:30", "send": ""}, settings)
    assert apply(request).is_changed
    assert not apply(request._replace(settings=dict(reversed(settings.items())))).is_changed
    (tmp_path / "a-continuous.timer").touch()
    apply(request._replace(schedules={}, settings={}))
    assert (systemd.active, list(tmp_path.glob("last-*"))) == (set(), [])


def apply(request: setup.Request) -> setup.Outcome:
    done = setup.apply(request, check=False)
    assert done
    return done


VARIABLES_FILE = {
    "eventstore_backup_dir": "/backups",
    "eventstore_backup_keep": "30",
    "eventstore_backup_repository": "/mnt/backups",
    "eventstore_backup_verify_schedule": "monthly",
    "eventstore_verify_schedule": "weekly",
    "eventstore_verify_rate": "5",
    "eventstore_certificates_schedule": "hourly",
}


@pytest.mark.parametrize("inventory", [{}, WEEKLY])
def test_a_forgotten_file_of_variables_changes_no_job(run: Run, inventory: dict[str, str]) -> None:
    before = run(**VARIABLES_FILE, **inventory)
    result = run(**FORGOTTEN, **inventory)
    assert (result["changed"], result["jobs"]) == (False, before["jobs"])
    (warning,) = result["warnings"]
    assert "their timers stay" in warning
    assert "eventstore_backup_schedule=" in warning
    assert ["still has a timer" in text for text in list_mismatches(run, **FORGOTTEN, **inventory)] == [True] * 4


def test_jobs_stay_without_the_vault_and_the_password_leaves_with_the_scavenge(tmp_path: Path, run: Run) -> None:
    run(**VARIABLES_FILE, **WEEKLY)
    left = run(**FORGOTTEN, eventstore_admin_password=IN_THE_VAULT)["jobs"]
    stored = json.loads((tmp_path / "etc/jobs.json").read_text())
    assert ("backup" in left, "scavenge" in left, stored["keep"], stored["password"]) == (True, False, 30, None)


@pytest.mark.parametrize("emptied", ["continuous_backup", "backup_schedule", "backup_repository"])
def test_the_continuous_backup_stays_until_a_variable_that_it_needs_is_empty(tmp_path: Path, run: Run, emptied) -> None:
    run(**CONTINUOUS)
    assert "continuous" in run()["jobs"]
    stored = json.loads((tmp_path / "etc/jobs.json").read_text())
    assert (stored["schedules"]["continuous"], stored["local"], "repository" in stored) == ("10s", False, True)
    run(**{f"eventstore_{emptied}": ""})
    assert list(tmp_path.glob("*continuous*")) == []


@pytest.mark.parametrize("schedule", [{}, FORGOTTEN])
def test_variables_that_are_set_apply_to_jobs_that_stay(tmp_path: Path, run: Run, schedule) -> None:
    def read() -> list[object]:
        stored = json.loads((tmp_path / "etc/jobs.json").read_text())
        return [stored["path"], stored["keep"], stored["local"], "send" in stored["schedules"]]

    run(**CONTINUOUS, eventstore_backup_keep="30")
    result = run(**schedule, eventstore_backup_dir="/srv/backups")
    assert read() == ["/srv/backups", 30, True, True]
    assert schedule or "backups go there" in result["warnings"][1]
    run(**schedule, eventstore_backup_keep="7")
    assert read() == ["/srv/backups", 7, True, True]


def test_a_job_that_stays_follows_its_node_and_is_not_started(tmp_path: Path, run: Run, systemd: Systemd) -> None:
    run()
    config = tmp_path / "etc/jobs.json"
    stored = json.loads(config.read_text())
    del stored["schedules"]  # as in release 2.0
    config.write_text(json.dumps({**stored, "nodes": [{"data": "/former"}]}))
    systemd.active.remove(BACKUP)
    run(**FORGOTTEN)
    assert json.loads(config.read_text())["nodes"] == stored["nodes"]
    assert "OnCalendar=02:30" in (tmp_path / BACKUP).read_text()
    assert BACKUP not in systemd.active


def test_a_job_whose_settings_are_lost_does_not_go_on_with_the_defaults(tmp_path: Path, run: Run) -> None:
    run(eventstore_backup_keep="30")
    (tmp_path / "etc/jobs.json").write_text("")
    result = run(**FORGOTTEN)
    assert result["jobs"] == []
    assert "corrupt, so its timer is removed" in result["warnings"][0]


@pytest.mark.parametrize("variable", ["eventstore_backup_repository", "eventstore_backup_send"])
def test_backups_do_not_lose_their_destination_in_silence(run: Run, variable: str) -> None:
    run(**{variable: "/away"})
    (warning,) = run()["warnings"]
    assert f"no longer sets {variable}" in warning


def test_the_start_of_a_stopped_timer_is_reported_also_if_its_file_changes(run: Run, systemd: Systemd) -> None:
    assert not run(**WEEKLY).get("warnings")
    systemd.active.remove(SCAVENGE)
    (warning,) = run(eventstore_scavenge_schedule="Mon 04:00", eventstore_backup_schedule="03:00")["warnings"]
    assert warning.startswith(f"{SCAVENGE} was stopped")


def test_a_scheduled_scavenge_gets_the_accepted_position(tmp_path: Path, run: Run) -> None:
    run(**WEEKLY, accept_misnumbered="4096")
    assert json.loads((tmp_path / "etc/jobs.json").read_text())["accept_misnumbered"] == 4096
    with pytest.raises(ConfigError, match="expected a log position"):
        run(**WEEKLY, accept_misnumbered="all")


@pytest.mark.parametrize(("ids", "has_timer"), [({}, False), ({"cluster1": "its-id"}, True)])
def test_a_clone_without_a_repository_of_its_own_gets_no_backup_timer(
    tmp_path: Path, run: Run, ids: dict[str, str], has_timer: bool
) -> None:
    given = {"eventstore_backup_repository": "/mnt/backups", "eventstore_clone_of": "orders"}
    run()
    with mock.patch.object(job_timers.host_setup, "load_if_usable", return_value=mock.Mock(ids=ids)):
        run(**given)
        assert (tmp_path / BACKUP).exists() == has_timer
        assert has_timer or run(inspect=True, **given)["problems"] == []


def test_a_scavenge_can_be_told_that_the_filter_was_used(tmp_path: Path, run: Run, monkeypatch) -> None:
    run(**WEEKLY)
    assert "filter_was_used" not in json.loads((tmp_path / "etc/jobs.json").read_text())
    monkeypatch.setattr(job_timers, "set_up", functools.partial(job_timers.set_up, filter_was_used=True))
    run(**WEEKLY)
    assert json.loads((tmp_path / "etc/jobs.json").read_text())["filter_was_used"] is True
    assert run(**WEEKLY, inspect=True)["problems"] == []
