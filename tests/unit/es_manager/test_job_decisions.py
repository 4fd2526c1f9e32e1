# SPDX-License-Identifier: GPL-3.0-or-later
"""What each timer's job does and records, on the host es2 of three. The work itself is only noted."""

from __future__ import annotations

import json
import os
import signal
import socket
import time
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    Problem,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results, signals, timers
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.verification import Report
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from es_manager import jobs
from tests.doubles import memory_storage

MADE = {"directory": "/backups/made", "position": 1, "seconds": 1}
CORRUPT = {"corrupt_file": "chunk", "warnings": ["chunk is corrupt"]}
CHECK = "dry scavenge"
BACKUP = ["working", "backup", "done", "silent"]


class Host:
    """``steps``: what it has done. ``calls``: the last arguments of each step. ``in_sync``: the leader is last."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.patch = folder, monkeypatch.setattr
        self.steps: list[str] = []
        self.calls: dict[str, t.Any] = {}
        self.in_sync, self.is_empty = ["es2", "es3", "es1"], False
        endpoints = [
            {"name": f"es{number}/{kind}", "host": f"es{number}", "kind": kind, "address": f"192.0.2.{number}:{port}"}
            for number in (1, 2, 3)
            for kind, port in (("database", 2113), ("manager", 30777))
        ]
        self.node = {"name": "es2/database", "data": str(folder), "index": "", "certificate": "", "service": "es"}
        self.settings: dict[str, t.Any] = {
            "cluster": {"name": "orders", "tls": None, "endpoints": endpoints, "cluster_size": 3},
            "nodes": [self.node],
            "path": str(folder / "backups"),
            "schedules": {"backup": "02:30"},
            "units": "es",
            "send": None,
            "user": "admin",
            "password": None,
        }
        (folder / "backups/orders").mkdir(parents=True)
        self.patch(os, "fsync", lambda _descriptor: None)
        self.patch(time, "sleep", lambda seconds: self.steps.append(f"sleep {seconds:g}"))
        self.patch(jobs.subprocess, "run", self._run_program)
        self.patch(jobs.facts, "gather", self._gather)
        self.patch(jobs.emptiness, "is_empty", lambda data: self.is_empty or data != folder)
        self.patch(jobs.mounts, "find_missing", lambda *_paths: [])
        self.patch(jobs.source_reasons, "list_reasons", lambda *_cluster: [])
        self.patch(jobs.nodes, "find_living_nodes", lambda *_cluster: [])
        self.patch(jobs.canary, "write_canary", lambda _nodes, login: login)
        self.patch(jobs, "Admin", lambda *login: login)
        self.patch(signals, "Beacon", self._make_beacon)
        self.patch(signals, "find_skipper", lambda _here: "skipper")
        self.answer(signals, "await_backup", "wait", "")
        self.answer(jobs.node_backup, "run", "backup", MADE)
        self.answer(jobs.node_upload, "run", "upload", MADE)
        self.answer(jobs.scavenge, "run", "scavenge", {"outcome": "success", "notes": []})

    def answer(self, owner: object, function: str, step: str, *answers: object) -> None:
        """Let a function note a step, and return or raise the next answer. The last one is repeated."""

        def work(*arguments: object, check: bool = False, **options: object) -> object:
            answer = answers[min(self.steps.count(step), len(answers) - 1)]
            self.steps.append(f"dry {step}" if check else step)
            self.calls[step] = (*arguments, options)
            if isinstance(answer, BaseException):
                raise answer
            return answer

        self.patch(owner, function, work)

    def _run_program(self, words: list[str], *, check: bool) -> None:
        assert not check, "a unit that does not start must not fail the job"
        self.steps.append(" ".join(words))

    def _gather(self, _options: object) -> dict[str, t.Any]:
        members = [{"name": f"{name}/database", "host": name, "in_sync": True} for name in self.in_sync]
        return {"master": members[-1], "members": members, "has_quorum": True}

    def _make_beacon(self, *arguments: object) -> SimpleNamespace:
        self.calls["beacon"] = arguments
        return SimpleNamespace(
            working=lambda: self.steps.append("working"),
            done=lambda ports=None: self.steps.append("skipped" if ports == signals.SKIPPED else "done"),
            close=lambda: self.steps.append("silent"),
        )

    def run(self, job: str, **settings: object) -> int:
        (self.folder / "jobs.json").write_text(json.dumps({**self.settings, **settings}))
        return jobs.main([job, "--config", str(self.folder / "jobs.json")])

    def read_result(self, job: str) -> tuple[str, str]:
        result = results.read_results(self.folder)[job]
        return result["code"], result["text"]

    def store_result(self, job: str, **result: object) -> None:
        (self.folder / f"last-run-{job}").write_text(json.dumps({"code": "", **result}))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


@pytest.mark.parametrize("arguments", [["scavenge"], ["scavenge", "--conf", "file"], ["scav", "--config", "file"]])
def test_an_incomplete_command_runs_no_job(arguments: list[str]) -> None:
    with pytest.raises(SystemExit, match="2"):
        jobs.main(arguments)


@pytest.mark.parametrize(
    ("job", "error", "status", "code"),
    [
        ("proof", CorruptionError("lost", codes=["corrupt"]), 2, "corrupt"),
        ("proof", ServiceError("lost", codes=["backup-storage"]), 1, "backup-storage"),
        ("backup", CorruptionError("lost", codes=["corrupt"]), 1, "corrupt"),
        ("backup", OSError(5, "lost"), 1, "failed"),
    ],
)
def test_a_failed_job_is_repeated_unless_the_repository_is_corrupt(
    host: Host, capsys, job, error, status, code
) -> None:
    host.answer(jobs.repository_proof, "run", "proof", error)
    host.answer(jobs.node_backup, "run", "backup", error)
    assert (host.run(job, repository="file"), host.read_result(job)[0]) == (status, code)
    assert "lost" in capsys.readouterr().err
    assert "done" not in host.steps


@pytest.mark.parametrize(("error", "code"), [(KeyError(), "failed"), (SystemExit(), "interrupted")])
def test_a_job_that_crashes_or_loses_power_has_not_succeeded(host: Host, error: BaseException, code: str) -> None:
    handler = signal.getsignal(signal.SIGTERM)
    host.answer(jobs.node_backup, "run", "backup", error)
    with pytest.raises(type(error)):
        host.run("backup")
    host.patch(results.procfs, "boot_id", lambda: "another")
    assert (host.read_result("backup")[0], signal.getsignal(signal.SIGTERM)) == (code, handler)


def test_a_job_that_is_told_to_stop_dies_of_the_signal(host: Host) -> None:
    def die(number: int) -> t.NoReturn:
        raise SystemExit(signal.getsignal(number))

    host.patch(signal, "raise_signal", die)
    host.patch(timers, "is_machine_staying_up", lambda: True)
    host.patch(jobs.facts, "gather", lambda _options: t.cast("t.Any", signal.getsignal(15))(15, None))
    with pytest.raises(SystemExit) as ended:
        host.run("scavenge")
    assert (ended.value.code, host.steps) == (signal.SIG_DFL, [CHECK])
    assert host.read_result("scavenge")[0] == "interrupted"


def test_the_continuous_backup_watches_its_settings(host: Host) -> None:
    host.answer(jobs.continuous, "run", "continuous", None)
    assert host.run("continuous") == 0
    assert str(host.folder / "jobs.json") in host.calls["continuous"][1]


def test_only_a_finished_verification_exits_with_the_status_for_corruption(host: Host, capsys) -> None:
    work = SimpleNamespace(run=lambda: {"chunk": "is corrupt"}, notes=[], found=None)
    host.answer(jobs.verifier, "Verification", "verify", work)
    host.patch(jobs.verifier, "summarize", lambda *_found: "read")
    assert host.run("verify") == 0
    assert host.calls["verify"] == (host.folder, None, {"has_archive": False, "rate": 0})
    assert capsys.readouterr().out == "es2/database: chunk is corrupt\nes2/database: read\n"
    host.settings["nodes"].append({"name": "second", "data": "/second", "index": "/index"})
    host.patch(jobs.last_verification, "read_faults", lambda data: {"chunk": "bad"} if data.name == "second" else {})
    assert (host.run("verify", archive=True, verify_rate=5), host.run("backup")) == (2, 0)
    assert host.calls["verify"] == (Path("/second"), Path("/index"), {"has_archive": True, "rate": 5})
    host.settings["nodes"].append({"name": "third", "data": "/third", "index": None})
    assert host.run("verify") == 2
    host.answer(jobs.verifier, "Verification", "verify", OSError())
    assert host.run("verify") == 1


@pytest.mark.parametrize(("backup", "words"), [("", "no backup yet"), ("newest", "all files up to newest")])
def test_an_empty_repository_is_not_reported_as_verified(host: Host, capsys, backup: str, words: str) -> None:
    host.answer(jobs.repository_proof, "run", "proof", Report(backup, warnings=["a copy is corrupt"]))
    assert host.run("proof", repository="file") == 0
    assert words in host.read_result("proof")[1]
    assert "a copy is corrupt" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("job", "last", "skipped", "timer", "line"),
    [
        ("backup", {"time": 100, "code": "failed"}, None, "active", "starting the job backup: its last run"),
        ("backup", {"time": 100, "code": "failed"}, None, "masked", "not starting the job backup, although"),
        ("backup", {"time": 100, "code": "failed"}, None, "stopped", "not starting the job backup, although"),
        ("backup", {"time": 99, "code": "failed"}, None, "active", "not starting the job backup: no run"),
        ("backup", {"time": 100, "code": "failed", "boot": "this"}, None, "active", "not starting"),
        ("backup", {"time": 100, "code": "x", "stopped": True}, None, "active", "not starting the job backup: its"),
        ("backup", {"time": 100}, None, "stopped", "not starting the job backup: no run"),
        ("backup", {"time": 200}, 201, "active", "starting the job backup: the clocks"),
        ("backup", {"time": 200}, 200, "active", "not starting"),
        ("send", {"time": 100}, 201, "", "starting the job send: a backup waits"),
        ("continuous", {"time": 100, "code": "failed"}, None, "active", ""),
    ],
)
def test_only_a_lost_run_is_made_up_for(host: Host, capsys, job, last, skipped, timer, line) -> None:
    unit = timers.Unit(timer in ("active", "stopped"), is_masked=timer == "masked", is_active=timer == "active")
    host.store_result(job, **last)
    host.patch(results.procfs, "boot_id", lambda: "this")
    host.patch(timers, "read_stamp", lambda _timer: 100)
    host.patch(timers, "read_units", lambda _names: {f"es-{job}.timer": unit})
    host.patch(jobs.calendar, "find_skipped", lambda *_when: skipped)
    host.patch(jobs.upload.Outbox, "list_waiting", lambda _outbox: ["made"])
    assert host.run("resume", schedules={job: "02:30" if timer else ""}) == 0
    assert capsys.readouterr().out.startswith(line)
    assert host.steps == [f"systemctl start --no-block es-{job}.service"] * line.startswith("starting")


@pytest.mark.parametrize(
    ("in_sync", "is_empty", "maker", "steps", "words"),
    [
        ("es2 es3 es1", False, "", BACKUP, "/backups/made"),
        ("es1 es2 es3", False, "", ["wait", *BACKUP], "/backups/made"),
        ("es1 es2 es3", False, "skipper", ["wait"], "the host skipper has made"),
        ("es1 es2 es3", True, "es1", ["wait"], "the host es1 has made"),
        ("es1 es2 es3", True, "skipper", ["wait"], "no backup was made: no client"),
        ("es1 es3", False, "", ["wait"], "no backup was made: the node of this host is not in sync"),
    ],
)
def test_a_host_in_sync_makes_the_backup_if_none_before_it_does(
    host: Host, in_sync, is_empty, maker, steps, words
) -> None:
    host.in_sync, host.is_empty = in_sync.split(), is_empty
    host.answer(signals, "await_backup", "wait", maker)
    assert (host.run("backup"), host.steps) == (int("es2" not in in_sync), steps)
    assert words in host.read_result("backup")[1]
    if "wait" in steps:
        here, *patience, _options = host.calls["wait"]
        assert (set(here), patience) == ({Endpoint("192.0.2.2", 2113)}, [60 if "es2" in in_sync else 120, is_empty])


def test_a_node_that_falls_behind_during_the_wait_is_not_backed_up(host: Host) -> None:
    host.in_sync = ["es1", "es2", "es3"]
    host.patch(signals, "await_backup", lambda *_how: host.in_sync.remove("es2"))
    assert (host.run("backup"), host.steps) == (1, [])


def test_a_host_that_cannot_resolve_its_name_still_signals_to_the_nodes_with_its_schedule(host: Host) -> None:
    host.answer(socket, "getaddrinfo", "resolve", socket.gaierror())
    for endpoint in host.settings["cluster"]["endpoints"]:
        endpoint["address"] = f"{endpoint['host']}.test:2113"
    assert host.run("backup", peers=["es2", "es3"]) == 0
    assert host.calls["beacon"] == ([Endpoint("es3.test", 2113)], None)


@pytest.mark.parametrize(
    ("local", "stored", "is_skipped"),
    [
        ([True, False], None, True),
        ([], [True, False], True),
        ([False, True], None, True),
        ([], [False, True], True),
        ([True], [True], False),
        ([], [], False),
    ],
)
def test_an_empty_database_hides_no_backup_that_has_events(host: Host, local, stored, is_skipped: bool) -> None:
    """The lists say which backups are empty. None: the repository is down, and need not be asked."""
    files: dict[str, bytes] = {}
    for day, is_empty in enumerate(stored or ()):
        memory_storage.add_backup(files, day, is_empty=is_empty)
    host.patch(
        jobs.node_upload, "open_stored", lambda *_names: None if stored is None else memory_storage.connect(files)
    )
    host.patch(store.Store, "all", lambda _store: [SimpleNamespace(name=str(each), is_empty=each) for each in local])
    host.is_empty = True
    assert host.run("backup", repository="file") == 0
    assert ("skipped" in host.steps, "backup" in host.steps) == (is_skipped, not is_skipped)
    host.in_sync.remove("es2")
    assert host.run("backup", repository="file") == 1, "a node that is not in sync says nothing about the cluster"


@pytest.mark.parametrize(
    ("settings", "is_sent"),
    [({}, False), ({"send": "copy"}, True), ({"repository": "f"}, True), ({"repository": "f", "local": False}, False)],
)
def test_a_local_backup_goes_to_its_mounted_disk_and_is_kept_until_it_is_sent(host: Host, settings, is_sent) -> None:
    host.patch(jobs.mounts, "find_missing", lambda *_paths: ["/mnt"])
    host.run("backup", **settings)
    work = ["working", "upload"] if "local" in settings else ["systemctl start /mnt", "working", "backup"]
    assert host.steps == [*work, *["systemctl start --no-block es-send.service"] * is_sent, "done", "silent"]
    assert (host.folder / "backups/orders/.notes/made.due").exists() == is_sent


def test_the_backup_disk_is_mounted_before_anything_is_sent(host: Host) -> None:
    host.patch(jobs.mounts, "find_missing", lambda *_paths: ["/mnt"])
    host.answer(jobs.upload.Outbox, "send", "send", "sent")
    assert (host.run("send"), host.steps) == (0, ["systemctl start /mnt", "send"])


def test_a_corrupt_node_stops_signalling_so_that_another_can_take_over(host: Host, capsys) -> None:
    host.answer(jobs.node_backup, "run", "backup", CORRUPT, {**MADE, "warnings": ["copied anyway"]})
    host.run("backup")
    assert host.steps == ["working", "backup", "silent", "wait", "backup", "done", "silent"]
    journal = capsys.readouterr()
    assert (host.calls["wait"][1], journal.err, "copied anyway" in journal.out) == (180, "chunk is corrupt\n", True)


def test_a_backup_uses_the_ca_and_the_password_that_it_has(host: Host) -> None:
    host.run("backup")
    assert host.calls["backup"][0]["event"] == (None, "", "")
    host.patch(jobs.tls, "build_context_from_path", "trust in {}".format)
    host.patch(jobs.tls, "read_ca_certificates", "content of {}".format)
    host.settings["cluster"]["tls"] = {"ca": "ca"}
    host.settings |= {"password": "secret"}
    host.run("backup")
    task = host.calls["backup"][0]
    assert (task["event"], task["cluster"]["tls"]) == (("trust in ca", "admin", "secret"), {"ca": "content of ca"})


@pytest.mark.parametrize(("password", "code", "warns"), [("a", "x", True), ("a", "no-canary", False), ("", "x", False)])
def test_a_backup_is_made_without_its_event(host: Host, capsys, password: str, code: str, warns: bool) -> None:
    host.answer(jobs.canary, "write_canary", "event", ServiceError("refused", codes=[code]))
    assert (host.run("backup", password=password), "backup" in host.steps) == (0, True)
    assert bool(capsys.readouterr().err) == warns


@pytest.mark.parametrize(
    ("scavenged_h", "text", "backup_h", "is_made"),
    [
        (12, "before the scavenge: made", 12, True),
        (12, "before the scavenge: made", 11, False),
        (12, "made by the timer", 1, True),
        (11, "", 24, False),
    ],
)
def test_each_scavenge_that_is_due_has_a_backup_of_its_own(host: Host, scavenged_h, text, backup_h, is_made) -> None:
    now, other = 10**9, host.folder / "other"
    other.mkdir()
    for data, hours in ((host.folder, 1), (other, scavenged_h)):
        (data / "last-scavenge").touch()
        os.utime(data / "last-scavenge", (now, now - hours * 3600))
    host.patch(time, "time", lambda: now)
    host.store_result("backup", text=text, time=now - backup_h * 3600)
    host.run("scavenge", nodes=[host.node, {"name": "other", "data": str(other)}])
    assert host.steps == [*[CHECK, CHECK, *BACKUP] * is_made, "scavenge", "scavenge"]
    assert not is_made or host.calls["backup"][0]["is_extra"]
    assert (host.calls["scavenge"][0]["data"], host.calls["scavenge"][0]["every"]) == (str(other), 12)


def test_the_journal_says_whether_a_scavenge_has_a_backup(host: Host, capsys) -> None:
    host.answer(jobs.node_backup, "run", "backup", ServiceError("full", codes=["backup-storage"]), MADE)
    for wanted, words in (
        (False, "backup is false"),
        (None, "without a new backup"),
        (None, "scavenge: /backups/made"),
    ):
        assert host.run("scavenge", scavenge_backup=wanted) == 0
        assert words in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    ("in_sync", "pauses"), [("es1 es2", ["sleep 180", "sleep 600"]), ("es2", ["sleep 600"]), ("es2 es1", ["sleep 60"])]
)
def test_the_leader_lets_the_followers_scavenge_first(host: Host, capsys, in_sync: str, pauses: list[str]) -> None:
    host.in_sync = in_sync.split()
    host.answer(jobs.scavenge, "run", "scavenge", LeaseHeld.of(Problem("lease-held", "", "")), {"notes": ["not due"]})
    host.run("scavenge", schedules={})
    assert [step for step in host.steps if step != "scavenge"] == pauses
    assert capsys.readouterr().out.count("es2/database: not due") == 1


@pytest.mark.parametrize(("tls", "certificate", "status"), [(True, "node.crt", 0), (True, "", 1), (False, "", 0)])
def test_only_a_node_with_a_certificate_file_is_reloaded(host: Host, tls: bool, certificate: str, status: int) -> None:
    host.settings["cluster"]["tls"], host.node["certificate"] = tls, certificate
    host.patch(jobs, "read_fence", {str(host.folder): "fenced"}.get)
    host.patch(jobs.certificates, "load", lambda _name, _file, _endpoints, reload, fence: reload() or fence)
    assert (host.run("certificates"), host.steps) == (status, ["systemctl reload es.service"] * bool(certificate))
    assert (host.read_result("certificates")[1] == "es2/database: fenced") == bool(certificate)


def test_a_backup_that_has_only_begun_does_not_renew_the_one_before_the_last_scavenge(host: Host) -> None:
    host.store_result("backup", text="before the scavenge: made yesterday", time=time.time() - 86400)
    results.note_start(str(host.folder), "backup")
    host.run("scavenge", scavenge_backup=True)
    assert host.steps == [CHECK, *BACKUP, "scavenge"]


def test_a_backup_precedes_the_scavenge_if_only_the_first_node_is_due(host: Host) -> None:
    host.settings["nodes"].append({**host.settings["nodes"][0], "name": "second", "data": "/second"})
    host.patch(jobs.scavenge, "hours_since", lambda path: 0 if path.parent.name == "second" else jobs.EVERY_H)
    jobs._back_up_first(host.settings)
    assert host.steps == [CHECK, CHECK, *BACKUP]


def test_a_scavenge_that_would_be_refused_makes_no_backup(host: Host) -> None:
    host.answer(jobs.scavenge, "run", "scavenge", ServiceError("no space"))
    assert (host.run("scavenge"), host.steps) == (1, [CHECK])


def test_a_lagging_node_leaves_the_backup_to_another(host: Host) -> None:
    host.answer(jobs.node_backup, "run", "backup", {"is_lagging": True, "warnings": ["it lags"]})
    host.answer(signals, "await_backup", "wait", "es3")
    assert (host.run("backup"), host.steps) == (0, ["working", "backup", "silent", "wait", "silent"])
    assert host.calls["backup"][0]["skip_lagging"]


@pytest.mark.parametrize(("last", "waits"), [("es2", False), ("es1", True)])
def test_the_node_of_the_last_upload_goes_first_even_if_it_leads(host: Host, last: str, waits: bool) -> None:
    host.in_sync = ["es1", "es3", "es2"]
    host.patch(jobs.sources, "list_stored_names", lambda *_where: [f"20200101T000000Z-{last}-database"])
    assert (host.run("backup", repository="file", local=False), "wait" in host.steps) == (0, waits)
