# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups, scavenges and timers say why they choose a node, pass one over, or do nothing."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.filter import es_backup_node
from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from es_manager import jobs
from tests.doubles.database import Database, back_up
from tests.doubles.gossip.answers import judge
from tests.doubles.gossip.two_sites import HEALTHY, sweep


@pytest.fixture
def choose(monkeypatch):
    """Return a function that chooses among all hosts but es6 while es5 is silent, and returns the printed lines."""

    def run(verbosity: int, tried: dict[str, bool]) -> list[str]:
        lines: list[str] = []
        monkeypatch.setattr(es_backup_node, "show", lines.append)
        monkeypatch.setattr(es_backup_node.Display(), "verbosity", verbosity)
        hosts = ["es1", "es2", "es3", "es4", "es5"]
        es_backup_node.es_backup_node(judge(*sweep(HEALTHY, [5]).views), hosts, explain=True, tried=tried)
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
    assert (run_job("send", tmp_path), run_job("resume", tmp_path)) == (0, 0)
    assert capsys.readouterr().out.splitlines() == [
        f"not sending {by_hand}: not made by a timer, and not the newest backup",
        f"not sending {sent}: already sent",
        f"not sending {corrupt}: marked as corrupt",
        "no backup waits to be sent",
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
