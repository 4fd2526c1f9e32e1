# SPDX-License-Identifier: GPL-3.0-or-later
"""What a timer does while no node may be worked with."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from es_manager import jobs
from tests.doubles.database import back_up
from tests.doubles.gossip import two_sites
from tests.doubles.gossip.answers import judge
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
    member = {"name": "es1/database", "host": "es1", "in_sync": True}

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


@pytest.mark.parametrize(("first", "done"), [(None, ["scavenge"]), (False, ["scavenge"]), (True, [])])
def test_a_full_backup_disk_stops_the_scavenge_only_on_request(tmp_path: Path, settings, monkeypatch, first, done):
    def refuse(_task: t.Any, **_how: t.Any) -> t.NoReturn:
        raise jobs.ServiceError("0 MiB are free", codes=["backup-storage"])

    data = make_log(tmp_path / "data", b"order-1")
    monkeypatch.setattr(jobs.node_backup, "run", refuse)
    with pytest.raises(jobs.ServiceError) if first else contextlib.nullcontext():
        jobs.scavenge_nodes({**settings, "scavenge_backup": first})
    assert settings["done"] == done
    assert (data / "last-run-backup").exists() == (first is None)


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
