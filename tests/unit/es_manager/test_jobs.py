# SPDX-License-Identifier: GPL-3.0-or-later
"""What a timer does while no node may be worked with."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import socket
import time
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    Problem,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results, signals, timers
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import settings as job_settings
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.verification import Report
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backup as backup_steps
from es_manager import jobs
from tests.doubles import memory_storage
from tests.doubles.database import Database, back_up
from tests.doubles.gossip import two_sites
from tests.doubles.gossip.answers import judge
from tests.doubles.gossip.two_sites import HEALTHY, sweep
from tests.doubles.logs import Writer


def test_a_scavenge_waits_for_other_work_and_not_for_managers_that_are_silent(monkeypatch: pytest.MonkeyPatch) -> None:
    refusals = ["lease-held", "lease-held", "no-lease"]
    pauses: list[float] = []

    def run(_task: t.Any, *, check: bool) -> t.NoReturn:
        assert not check
        raise LeaseHeld.of(Problem(refusals.pop(0), "not scavenged", ""))

    monkeypatch.setattr(jobs.scavenge, "run", run)
    monkeypatch.setattr(jobs, "_read_cluster_state", lambda _settings: {"master": None})
    monkeypatch.setattr(jobs.time, "sleep", pauses.append)
    settings = {"cluster": {"tls": None}, "nodes": [{"name": "es1/database"}]}
    with pytest.raises(LeaseHeld) as refused:
        jobs.scavenge_nodes(settings)
    assert (refused.value.codes, pauses) == (("no-lease",), [jobs.PAUSE_S] * 2)


def make_log(directory: Path, *streams: bytes) -> Path:
    writer = Writer(directory)
    writer.elect()
    for stream in (b"$user-admin", b"eventstore.cluster-canary", b"$$eventstore.cluster-canary", *streams):
        writer.write(stream)
    return writer.close()


@pytest.fixture
def settings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, t.Any]:
    """Those of a cluster of one node in sync, whose backups and scavenges are only noted in the key ``done``."""
    done: list[str] = []
    member = {"name": "es1/database", "host": "es1", "in_sync": True, "state": "Follower"}

    def note_backup(_task: t.Any, **_how: t.Any) -> dict[str, t.Any]:
        done.append("backup")
        return {"directory": "made", "position": 1, "seconds": 1}

    monkeypatch.setattr(
        jobs, "_read_cluster_state", lambda _settings: {"master": member, "members": [member], "has_quorum": True}
    )
    monkeypatch.setattr(jobs, "_write_event", lambda _settings: "")
    monkeypatch.setattr(jobs.node_backup, "run", note_backup)
    monkeypatch.setattr(jobs, "_check_scavenge", lambda _settings, _node: None)
    monkeypatch.setattr(jobs, "_scavenge_in_turn", lambda _settings, _node: done.append("scavenge"))
    return {
        "cluster": {"name": "orders", "tls": None, "endpoints": []},
        "nodes": [{"name": "es1/database", "data": str(tmp_path / "data")}],
        "path": str(tmp_path / "backups"),
        "schedules": {"backup": "02:30", "scavenge": "04:00"},
        "send": None,
        "done": done,
    }


@pytest.mark.parametrize(
    ("streams", "former", "listed", "is_made"),
    [
        ((), None, None, True),
        ((), (), None, True),
        ((), None, "true", True),
        ((), (b"order-1",), None, False),
        ((), None, "echo 20261218T201501Z-es2-database/", False),
        ((b"order-2",), (b"order-1",), "echo 20261218T201501Z-es2-database/", True),
        ((b"$$order-2",), (b"order-1",), None, True),
    ],
)
def test_an_empty_cluster_that_waits_for_its_restore_makes_no_backup(
    tmp_path: Path, settings, streams, former, listed: str | None, is_made: bool
) -> None:
    make_log(tmp_path / "data", *streams)
    if former is not None:
        back_up(make_log(tmp_path / "former", *former), tmp_path / "backups", "1")
    jobs.back_up({**settings, "list": listed})
    assert settings["done"] == ["backup"] * is_made


@pytest.mark.parametrize(("peers", "is_made"), [(["es4", "es5"], True), (["es1", "es4"], False)])
def test_a_replica_is_backed_up_when_it_is_current_if_no_voter_has_its_schedule(
    tmp_path: Path, settings, monkeypatch: pytest.MonkeyPatch, peers: list[str], is_made: bool
) -> None:
    tasks: list[t.Any] = []
    made = {"directory": "made", "position": 1, "seconds": 1}
    monkeypatch.setattr(jobs, "_read_cluster_state", lambda _settings: judge(*two_sites.sweep(two_sites.HEALTHY).views))
    monkeypatch.setattr(jobs.node_backup, "run", lambda task, **_how: tasks.append(task) or made)
    monkeypatch.setattr(jobs.signals, "await_backup", lambda *_arguments: "es1")
    nodes = [{"name": "es4/database", "data": str(make_log(tmp_path / "data", b"order-1"))}]
    jobs.back_up({**settings, "nodes": nodes, "peers": peers})
    assert [(task["name"], task["current"]) for task in tasks] == [("es4/database", True)] * is_made


@pytest.mark.parametrize("is_needed", [False, True])
def test_a_missing_backup_does_not_wait_for_the_turn_of_other_hosts(
    tmp_path: Path, settings, monkeypatch, is_needed: bool
) -> None:
    wait, data = MagicMock(return_value=""), str(make_log(tmp_path / "data", b"order-1"))
    monkeypatch.setattr(jobs, "_rank_nodes", lambda _settings: ([], ["es8/a", "es9/a", settings["nodes"][0]["name"]]))
    monkeypatch.setattr(jobs.signals, "await_backup", wait)
    jobs.results.note(data, "continuous", "backup-needed" * is_needed, "")
    jobs.back_up(settings)
    assert (wait.call_args.args[1] < jobs.TURN_S, settings["done"]) == (is_needed, ["backup"])


def test_one_backup_comes_before_all_attempts_at_a_scavenge(tmp_path: Path, settings) -> None:
    make_log(tmp_path / "data", b"order-1")
    jobs.scavenge_nodes({**settings, "schedules": {"scavenge": "04:00"}})
    for _attempt in range(2):
        jobs.scavenge_nodes(settings)
    assert settings["done"] == ["scavenge", "backup", "scavenge", "scavenge"]


def test_nothing_is_scavenged_if_the_backup_fails(tmp_path: Path, settings, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(_task: t.Any, **_how: t.Any) -> t.NoReturn:
        raise LeaseHeld.of(Problem("lease-held", "no backup was made", ""))

    make_log(tmp_path / "data", b"order-1")
    monkeypatch.setattr(jobs.node_backup, "run", refuse)
    with pytest.raises(LeaseHeld):
        jobs.scavenge_nodes(settings)
    assert settings["done"] == []


@pytest.mark.parametrize("stored", [{}, {"scavenge_backup": True}, {"scavenge_backup": False}])
def test_a_full_backup_disk_stops_the_scavenge(tmp_path: Path, settings, monkeypatch, stored) -> None:
    """No release stores the key unless the inventory sets its variable."""

    def refuse(_task: t.Any, **_how: t.Any) -> t.NoReturn:
        raise jobs.ServiceError("0 MiB are free", codes=["backup-storage"])

    make_log(tmp_path / "data", b"order-1")
    monkeypatch.setattr(jobs.node_backup, "run", refuse)
    is_waived = stored.get("scavenge_backup") is False
    with contextlib.nullcontext() if is_waived else pytest.raises(jobs.ServiceError):
        jobs.scavenge_nodes({**settings, **stored})
    assert settings["done"] == ["scavenge"] * is_waived


def test_a_skipped_backup_is_not_reported_as_made(tmp_path: Path, settings, monkeypatch) -> None:
    """The signal of the previous database's last backup is still in the kernel's table."""
    here = jobs.Endpoint("192.0.2.4", 2113)
    stale, skipped = (
        (here, jobs.Endpoint("192.0.2.1", ports[0])) for ports in (jobs.signals.DONE, jobs.signals.SKIPPED)
    )
    tables = iter([[stale]] * 6)
    monkeypatch.setattr(jobs.signals.procfs, "recent_connections", lambda: next(tables, [stale, skipped]))
    monkeypatch.setattr(jobs, "_read_cluster_state", lambda _settings: judge(*two_sites.sweep(two_sites.HEALTHY).views))
    monkeypatch.setattr(jobs, "_split_addresses", lambda *_arguments: ([here], []))
    nodes = [{"name": "es4/database", "data": str(make_log(tmp_path / "data"))}]
    assert jobs.back_up({**settings, "nodes": nodes, "peers": ["es1", "es4"]}).startswith("no backup was made")
    assert settings["done"] == []


@pytest.mark.parametrize(("maker", "attempts"), [("es2", [True]), ("", [True, None])])
def test_a_corrupt_node_is_copied_only_if_no_other_host_takes_over(
    tmp_path: Path, settings, monkeypatch, maker, attempts
):
    skipped = {"corrupt_file": "chunk", "warnings": ["chunk is corrupt"]}
    run = MagicMock(side_effect=[skipped, {"directory": "made", "position": 1, "seconds": 1}])
    make_log(tmp_path / "data", b"order-1")
    monkeypatch.setattr(jobs.node_backup, "run", run)
    monkeypatch.setattr(jobs, "signals", MagicMock(await_backup=lambda *_arguments: maker))
    monkeypatch.setattr(jobs, "_split_addresses", lambda *_arguments: ([], ["es2"]))
    assert ("chunk is corrupt" in jobs.back_up(settings)) == bool(maker)
    assert [call.args[0].get("skip_corrupt") for call in run.call_args_list] == attempts


def test_a_timer_logs_the_checks_that_a_scavenge_could_not_make(monkeypatch, capsys) -> None:
    monkeypatch.setattr(jobs.scavenge, "run", lambda _task, **_how: {"outcome": "success", "notes": ["not verified"]})
    monkeypatch.setattr(jobs, "_read_cluster_state", lambda _settings: {"master": None})
    jobs.scavenge_nodes({"cluster": {"tls": None}, "nodes": [{"name": "es1/database"}]})
    assert capsys.readouterr().out == "es1/database: not verified\n"


# ----------------------------------------------------------------------------------------------------------------------
# What each timer's job does and records, on the host es2 of three. The work itself is only noted.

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
        members = [
            {"name": f"{name}/database", "host": name, "in_sync": True, "state": "Follower"} for name in self.in_sync
        ]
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
    with contextlib.suppress(SystemExit):
        assert host.run("backup") == 1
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
    for wanted, status, words in (
        (False, 0, "backup is false"),
        (None, 1, "full"),
        (None, 0, "scavenge: /backups/made"),
    ):
        assert host.run("scavenge", scavenge_backup=wanted) == status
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


# ----------------------------------------------------------------------------------------------------------------------
# Backups, scavenges and timers say why they choose a node, pass one over, or do nothing.


@pytest.fixture
def choose(monkeypatch):
    """Return a function that chooses among all hosts but es6 while es5 is silent, and returns the printed lines."""

    def run(verbosity: int, tried: dict[str, bool]) -> list[str]:
        lines: list[str] = []
        monkeypatch.setattr(backup_steps, "show", lines.append)
        monkeypatch.setattr(backup_steps.Display(), "verbosity", verbosity)
        hosts = ["es1", "es2", "es3", "es4", "es5"]
        backup_steps._begin(backup_steps._Attempt(judge(*sweep(HEALTHY, [5]).views), hosts, [], tried))
        return lines

    return run


def test_with_v_each_node_has_a_reason(choose):
    assert choose(0, {}) == []
    assert choose(1, {"es2/database": True})[:-1] == [
        "passed over es2/database: its data is corrupt",
        "chose es3/database for the backup: it is a follower in sync, and it is next in the order",
        "passed over es1/database: it is the leader, and it comes after es3/database",
        "passed over es4/database: it is a read-only replica, and it comes after es3/database",
        "passed over es5/database: it does not answer",
        "passed over es6/database: its host does not take part in this backup",
    ]


def run_job(job: str, folder: Path) -> int:
    settings = {
        "units": "es",
        "cluster": {"name": "orders", "tls": None},
        "nodes": [{"name": "es2/database", "data": str(folder / "data")}],
        "path": str(folder / "backups"),
        "schedules": {"send": ""},
        "send": "true",
    }
    (folder / "jobs.json").write_text(json.dumps(settings))
    return jobs.main([job, "--config", str(folder / "jobs.json")])


def test_the_journal_says_why_nothing_was_sent_or_started(tmp_path, capsys):
    database = Database(tmp_path / "data")
    database.write(1500)
    by_hand, sent, corrupt = (back_up(database.path, tmp_path / "backups", time).name for time in "123")
    backups = store.Store(str(tmp_path / "backups"), "orders")
    backups.note(sent, store.SENT)
    backups.note_failure(corrupt, ["db/chunk-000000.000000"])
    assert (run_job("send", tmp_path), run_job("resume", tmp_path)) == (1, 0)
    assert capsys.readouterr().out.splitlines() == [
        f"not sending {by_hand}: not made by a timer, and not the newest backup",
        f"not sending {sent}: already sent",
        f"not sending {corrupt}: marked as corrupt",
        "not starting the job send: no run of it was lost",
    ]


def test_a_scavenge_that_waits_for_hours_says_so_once(monkeypatch):
    refusals = [LeaseHeld.of(Problem("lease-held", "es3 is scavenged", ""))] * 500

    def scavenge(_task, **_how):
        if refusals:
            raise refusals.pop()
        return {"outcome": "success", "notes": []}

    monkeypatch.setattr(jobs.scavenge, "run", scavenge)
    monkeypatch.setattr(jobs, "_read_cluster_state", lambda _settings: {"master": None})
    monkeypatch.setattr(jobs.time, "sleep", lambda _seconds: None)
    lines = []
    with explanations.report_to(lines.append):
        jobs.scavenge_nodes({"cluster": {"tls": None}, "nodes": [{"name": "es1/database"}]})
    assert lines == [
        "no backup before the scavenge: this host has no eventstore_backup_schedule",
        "es1/database waits for its turn: es3 is scavenged",
    ]


# ----------------------------------------------------------------------------------------------------------------------
# Where the backup job puts its backup if there is a repository.


@pytest.mark.parametrize(
    ("streams", "is_local", "steps"),
    [((b"order-1",), False, ["upload"]), ((b"order-1",), True, ["backup", "send"]), ((), False, [])],
)
def test_a_backup_goes_straight_there_or_waits_for_the_job_send_and_an_empty_cluster_makes_none(
    tmp_path: Path, settings, monkeypatch: pytest.MonkeyPatch, streams, is_local: bool, steps: list[str]
) -> None:
    files: dict[str, bytes] = {}
    memory_storage.add_backup(files, 0)
    done, made = settings["done"], {"directory": "made", "position": 1, "seconds": 1}
    monkeypatch.setattr(jobs.node_upload, "open_stored", lambda *_names: memory_storage.connect(files))
    monkeypatch.setattr(jobs.node_upload, "back_up_directly", lambda *_given, **_how: done.append("upload") or made)
    monkeypatch.setattr(jobs.node_backup, "open_source", lambda _params: None)
    monkeypatch.setattr(jobs, "_start_job", lambda _settings, job: done.append(job))
    make_log(tmp_path / "data", *streams)
    (tmp_path / "backups/orders").mkdir(parents=True)
    (tmp_path / "repository.json").touch()
    settings = {**settings, "repository": str(tmp_path / "repository.json"), "local": is_local}
    if steps == ["upload"]:
        with pytest.raises(jobs.standing.ForeignRepository):
            jobs.back_up(settings)
        jobs.standing.claim_repository(memory_storage.connect(files), tmp_path / "data", check=False)
    jobs.back_up(settings)
    assert done == steps


def test_only_local_backups_need_the_job_send() -> None:
    given = {"eventstore_backup_schedule": "daily", "eventstore_backup_repository": "/mnt/backups"}
    assert "send" not in job_settings.read_schedules(given)
    assert "send" in job_settings.read_schedules({**given, "eventstore_backup_dir": "/backup"})
