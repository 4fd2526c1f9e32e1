# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups that are sent and received with shell commands, and the jobs that are started again."""

from __future__ import annotations

import calendar
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    EventStoreError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import commands, download, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results, upload
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.calendar import find_skipped
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import receive_task
from es_manager import jobs
from tests.doubles.database import Database, back_up
from tests.plays.as_printed import read_blocks
from tests.support.lab_site import ROOT

GUIDE = (ROOT / "docs/docsite/rst/backup.rst").read_text(encoding="utf-8")


class Machine:
    """A machine with a database, its backups and the settings of its jobs."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.database = folder, Database(folder / "data")
        self.database.write(1500)
        self.backups = store.Store(str(folder / "backups"), "orders")

    def back_up(self, date: str) -> str:
        self.database.write(700)
        name = back_up(self.database.path, self.folder / "backups", date).name
        self.backups.note(name, store.DUE)
        return name

    def run(self, job: str, command: str = "true") -> int:
        settings = {
            "units": "es",
            "cluster": {"name": "orders"},
            "nodes": [{"name": "es2/database", "data": str(self.database.path)}],
            "path": str(self.folder / "backups"),
            "schedules": {"backup": "12:00 UTC", "send": ""},
            "send": command,
        }
        (self.folder / "jobs.json").write_text(json.dumps(settings))
        return jobs.main([job, "--config", str(self.folder / "jobs.json")])

    def receive(self, name: str, command: str) -> bool:
        return receive_task.with_command(LogQuery("orders", str(self.folder / "back"), backup=name), command)


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    return Machine(tmp_path)


@pytest.mark.parametrize("command", ["false\ntrue", "false | cat", "false; true", "x=$(false; true)"])
def test_a_failing_step_fails_the_copy(machine: Machine, command: str) -> None:
    machine.back_up("1")
    assert machine.run("send", command) == 1
    assert not (machine.database.path / "last-sent").exists()


@pytest.mark.parametrize(
    ("command", "is_several"),
    [("a; b", True), ("a\nb", True), ("a | b", True), ("a && b || c\n", False), ("a ';' \"|\" \\\n b", False)],
)
def test_a_command_of_several_steps_is_told(command: str, is_several: bool) -> None:
    assert commands.has_several_steps(command) == is_several


@pytest.mark.parametrize(
    "command",
    [
        'last="$(false | cat)" && true',
        'last="`false; true`"',
        "# it's new\nfalse\n# it's done\ntrue",
        "(false; true)",
    ],
)
def test_each_command_that_only_a_plain_shell_finishes_is_told(command: str) -> None:
    assert subprocess.run(["/bin/sh", "-c", command], check=False).returncode == 0
    assert commands.run(command, {}).code == 1
    assert commands.has_several_steps(command)


@pytest.mark.parametrize(("command", "is_several"), [("false; true", True), ("false", False)])
def test_a_failed_step_of_a_receiving_command_gets_its_remedy(tmp_path: Path, command: str, is_several: bool) -> None:
    with pytest.raises(ServiceError, match="exited with 1") as raised:
        download.receive(store.Store(str(tmp_path), "orders"), "20261226T062500Z-es1-database", command)
    assert ("|| true" in str(raised.value)) == is_several


def test_a_command_finds_the_programs_that_sudo_drops_from_the_path(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/opt/own:/usr/bin:/bin")
    path = commands.run('echo "$PATH"', {}).last_line.split(":")
    assert (path[0], "/usr/local/bin" in path) == ("/opt/own", True)


def test_the_last_line_of_a_command_is_quoted_without_its_indentation() -> None:
    assert commands.run(r"printf 'Failed\n\tstatus code: 403\n'", {}).last_line == "status code: 403"


def test_the_copy_of_another_database_is_not_the_last_one(machine: Machine) -> None:
    machine.database.chunk(0).chmod(0o600)
    machine.database.begin_epoch("empty cluster")
    machine.back_up("1")
    machine.database.begin_epoch("restored one")
    assert machine.run("send") == 0
    assert "sent" not in results.read_last(str(machine.database.path))


def test_each_backup_is_sent_once_in_its_order_also_after_a_failure(machine: Machine, tmp_path: Path) -> None:
    first = machine.back_up("2099")
    assert machine.run("send", "false") == 1
    second = machine.back_up("2026")
    for _time in range(2):
        assert machine.run("send", f'echo "$NAME after $LAST" >>{tmp_path}/sent') == 0
    assert (tmp_path / "sent").read_text() == f"{first} after \n{second} after {first}\n"


def test_a_backup_that_is_not_whole_is_not_sent_and_holds_up_no_other(machine: Machine, tmp_path: Path) -> None:
    first, second = machine.back_up("1"), machine.back_up("2")
    (machine.backups.path / first / "db/chunk-000000.000000").unlink()
    assert [machine.run("send", f'echo "$NAME" >>{tmp_path}/sent') for _time in range(2)] == [1, 0]
    assert (tmp_path / "sent").read_text() == f"{second}\n"


@pytest.mark.parametrize(
    "command",
    [
        "RESTIC_PASSWORD=PLANTED env",
        "export AWS_SECRET_ACCESS_KEY='a PLANTED b'; env",
        "echo --password PLANTED --s3-secret-access-key=PLANTED2",
        "echo https://me:PLANTED@store.test/ -u me:PLANTED2",
        "echo PLANTED )",
        "cat /proc/$$/cmdline; echo; : PLANTED",
    ],
)
def test_the_output_and_the_process_list_have_no_secret(command: str) -> None:
    lines: list[str] = []
    commands.run(command, {}, lines.append)
    assert lines
    assert "PLANTED" not in "".join(lines)


@pytest.mark.parametrize(("name", "steps"), [("n1", [jobs.HEAD_START_S, "scavenge"]), ("n2", ["scavenge"])])
def test_the_leader_waits_before_its_first_scavenge(monkeypatch: pytest.MonkeyPatch, name: str, steps: object) -> None:
    done: list[object] = []

    def scavenge(*_task: object, **_how: object) -> dict[str, str]:
        done.append("scavenge")
        return {"outcome": "success", "notes": []}

    monkeypatch.setattr(
        jobs, "_read_cluster_state", lambda _settings: {"master": {"name": "n1"}, "members": [{}, {}, {}]}
    )
    monkeypatch.setattr(jobs.time, "sleep", done.append)
    monkeypatch.setattr(jobs.scavenge, "run", scavenge)
    jobs.scavenge_nodes({"cluster": {"tls": None}, "nodes": [{"name": name}]})
    assert done == steps


def test_a_boot_starts_the_jobs_that_it_has_interrupted(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    started: list[str] = []
    monkeypatch.setattr(jobs, "_systemctl", lambda *words: started.append(words[-1]))
    results.note_start(str(machine.database.path), "backup")
    machine.run("resume")
    assert started == []
    machine.back_up("1")
    monkeypatch.setattr(procfs, "boot_id", lambda: "another")
    assert results.read_results(machine.database.path)["backup"]["code"] == "interrupted"
    machine.run("resume")
    assert started == ["es-backup.service", "es-send.service"]


@pytest.mark.skipif(
    not (shutil.which("systemd-analyze") and Path("/usr/share/zoneinfo/Europe/Berlin").exists()),
    reason="needs systemd-analyze and tzdata",
)
@pytest.mark.parametrize(
    ("schedule", "day", "is_skipped"),
    [
        ("02:30 Europe/Berlin", (3, 28), True),
        ("03:00 Europe/Berlin", (3, 28), False),
        ("Mon 02:30 Europe/Berlin", (3, 28), False),
        ("02:30 UTC", (3, 28), False),
        ("02:30 Europe/Berlin", (10, 31), False),
    ],
)
def test_a_time_that_a_night_lacks_is_found(schedule: str, day: tuple[int, int], is_skipped: bool) -> None:
    found = find_skipped(schedule, calendar.timegm((2027, *day, 1, 5, 0)))
    assert found == (calendar.timegm((2027, *day, 1, 0, 0)) if is_skipped else None)


@pytest.mark.parametrize(
    ("command", "problem"),
    [
        (":", "delivered no readable backup.json"),
        ('cp -r SOURCE/2-*/. "$BACKUP"', "delivered 2-es2-database instead"),
        ('cp -r SOURCE/1-*/. "$BACKUP"; rm "$BACKUP/db/writer.chk"', "backup is incomplete"),
        ('cp -r SOURCE/1-*/. "$BACKUP"; false; :', "exited with 1"),
    ],
)
def test_a_receive_that_fails_leaves_nothing(machine: Machine, command: str, problem: str) -> None:
    name, _other = machine.back_up("1"), machine.back_up("2")
    command = command.replace("SOURCE", str(machine.backups.path))
    with pytest.raises(EventStoreError, match=re.escape(problem)):
        machine.receive(name, command)
    assert list((machine.folder / "back/orders").iterdir()) == []
    command = f'cp -r "{machine.backups.path}/$NAME" "$BACKUP"'
    assert [machine.receive(name, command) for _time in range(2)] == [True, False]
    with pytest.raises(EventStoreError, match="expected the name"):
        machine.receive("../x", command)


@pytest.mark.slow  # the commands themselves: the tests above
def test_the_commands_of_the_guide_bring_back_what_they_sent(
    machine: Machine, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    if not shutil.which("restic"):
        pytest.skip("needs Debian's package restic")
    variables = f"RESTIC_REPOSITORY={tmp_path}/store RESTIC_PASSWORD=test RESTIC_CACHE_DIR={tmp_path}/cache"
    (tmp_path / "restic.env").write_text(f"export {variables}\n")
    assert commands.run(f"{variables} restic init", {}).code == 0
    guide = GUIDE.replace("/etc/restic.env", f"{tmp_path}/restic.env")
    (given,) = [yaml.safe_load(block) for block in read_blocks(guide, "yaml") if "restic" in block]
    send, receive = given["eventstore_backup_send"], given["eventstore_backup_receive"]
    names = []
    for date in "12":
        names.append(machine.back_up(date))
        assert machine.run("send", send) == 0
    assert capsys.readouterr().out.count("using parent snapshot") == 1
    for name in names:
        assert machine.receive(name, receive)
        for file in (machine.backups.path / name / "db").iterdir():
            assert Path(machine.folder, "back/orders", name, "db", file.name).read_bytes() == file.read_bytes()


# ----------------------------------------------------------------------------------------------------------------------
# A backup counts as sent, which lets it be deleted here, only when every destination has it.


class Host:
    """Has made-up backups with real notes. ``fails``: the destination that is down, or the backup that lacks a file."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.fails, self.backups = folder, "", store.Store(str(folder), "orders")
        self.listed: list[SimpleNamespace] = []
        self.sent: list[str] = []
        self.journal: list[str] = []
        monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
        monkeypatch.setattr(store.Store, "all", lambda _store: self.listed)
        monkeypatch.setattr(upload, "is_of_database", lambda database, _data: database == "own")
        monkeypatch.setattr(upload.backup_manifest, "load", lambda path: path.name)
        monkeypatch.setattr(upload.node_copy, "require_whole", self._require)
        monkeypatch.setattr(upload.mounts, "require_mounted", lambda *_paths: self._require("disk"))
        monkeypatch.setattr(upload.node_upload, "upload_local", self._upload)
        monkeypatch.setattr(upload.commands, "run", self._run)

    def _require(self, name: str) -> None:
        if name == self.fails:
            raise ServiceError(f"{name} fails")

    def _upload(self, _settings: str, path: Path, _data: str, *, is_scheduled: bool) -> list[str]:
        if is_scheduled and path.name == "foreign":
            raise upload.ForeignRepository("another database")
        self._require("repository")
        assert path.name not in self.sent
        self.sent.append(path.name)
        return ["a warning"]

    def _run(self, command: str, variables: dict[str, str], _show: object) -> SimpleNamespace:
        assert len(self.sent) < 10
        self.sent.append(f"{command} {variables['NAME']} after {variables['LAST']}")
        return SimpleNamespace(code=int(self.fails == "command"), last_line="command fails")

    def add(self, name: str, *notes: str, **fields: object) -> None:
        path = self.backups.path / name
        path.mkdir(parents=True)
        (path / "backup.json").touch()
        fields = {"node": "es1", "is_imported": False, "database": "own", **fields}
        self.listed.append(SimpleNamespace(name=name, path=path, **fields))
        for note in notes:
            self.backups.note(name, note)

    def send(self, **settings: object) -> str:
        place = {
            "path": str(self.folder),
            "cluster": {"name": "orders"},
            "nodes": [{"name": "es1", "data": str(self.folder)}],
        }
        with explanations.report_to(self.journal.append):
            return upload.Outbox({**place, "repository": "file", "send": None, **settings}).send(self.journal.append)

    def list_notes(self) -> list[str]:
        return sorted(path.name for path in self.backups.path.glob(".notes/*"))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


def test_the_backups_of_timers_are_sent_then_the_newest_and_then_imports(host: Host) -> None:
    host.add("import", node="old", is_imported=True)
    host.add("manual")
    host.add("sent", store.DUE, store.SENT)
    host.add("nightly", store.DUE)
    host.add("newest")
    host.add("foreign", store.DUE, node="es2")
    assert host.send().startswith("nightly sent in")
    assert host.sent == ["nightly", "newest", "import"]
    assert [line.partition(":")[0] for line in host.journal[:3]] == [
        "not sending manual",
        "not sending sent",
        "a warning",
    ]
    assert (host.folder / "last-sent").read_text() == "newest\n"
    assert host.send() == "no backup waits to be sent"


@pytest.mark.parametrize(("fails", "notes"), [("disk", []), ("repository", ["a.due"]), ("command", ["a.due"])])
def test_a_backup_waits_until_all_destinations_have_it(host: Host, fails: str, notes: list[str]) -> None:
    host.add("a")
    host.fails = fails
    with pytest.raises(ServiceError, match=f"{fails} fails"):
        host.send(send="copy")
    assert (host.list_notes(), (host.folder / "last-sent").exists()) == (notes, False)
    host.fails, host.sent = "", []
    host.send(send="copy")
    assert (host.list_notes(), host.sent) == (["a.sent"], ["a", "copy a after "])


def test_an_incomplete_backup_is_never_sent_and_fails_the_job_until_there_is_a_new_one(host: Host) -> None:
    host.add("a")
    host.fails = "a"
    with pytest.raises(CorruptionError):
        host.send()
    with pytest.raises(CorruptionError, match="newest backup of this host is marked as corrupt"):
        host.send()
    assert (host.list_notes(), host.sent) == (["a.failed"], [])
    host.add("b")
    assert host.send().startswith("b sent in")


def test_the_last_backup_that_release_2_0_has_sent_is_not_sent_again(host: Host) -> None:
    (host.folder / "last-sent").write_text("a\n")
    host.add("a", store.DUE)
    host.add("b", database="another")
    host.send(send="copy", repository=None)
    assert (host.sent, (host.folder / "last-sent").read_text()) == (["copy b after a"], "a\n")


def test_a_backup_that_the_repository_refuses_holds_up_others_only_while_the_node_has_its_database(host: Host) -> None:
    host.add("foreign", store.DUE)
    host.add("restored", store.DUE)
    with pytest.raises(upload.ForeignRepository):
        host.send()
    host.listed[0].database = "replaced"
    assert ("foreign not sent" in host.send(), host.sent) == (True, ["restored"])
    assert host.send() == "no backup waits to be sent"
