# SPDX-License-Identifier: GPL-3.0-or-later
"""The timer that verifies the repository, and the figure of what a loss of all hosts would cost."""

from __future__ import annotations

import json
import os
import time
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results, settings, units
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import continuous_note, node_upload
from es_manager import jobs, metrics
from es_manager.disks import Disk
from es_manager.process import Node, Process, Running
from tests.doubles.memory_storage import add_backup, connect, locate

SCHEDULE = {"eventstore_backup_verify_schedule": "05:00"}


def test_the_job_is_repeated_after_an_outage_but_not_for_damage(tmp_path, monkeypatch):
    files, outages = {}, []
    name = add_backup(files, 0)

    def request(_kind, _path):
        if outages:
            raise StorageError("outage")

    monkeypatch.setattr(node_upload, "open_stored", lambda _path, _cluster: connect(files, request))
    config = {"repository": "settings", "cluster": {"name": "orders"}, "nodes": [{"data": str(tmp_path)}]}
    (tmp_path / "jobs.json").write_text(json.dumps(config))
    arguments = ["proof", "--config", str(tmp_path / "jobs.json")]
    assert jobs.main(arguments) == 0
    assert results.read_last(str(tmp_path))["verified"]["name"] == name
    del files[locate(b"shared")]
    assert jobs.main(arguments) == 2
    assert results.read_results(tmp_path)["proof"]["code"]
    outages.append(True)
    assert jobs.main(arguments) == 1
    texts = units.render_units("es", ["program"], settings.read_schedules(SCHEDULE))
    assert "OnCalendar=05:00" in texts["es-proof.timer"]
    assert "RestartPreventExitStatus=2" in texts["es-proof.service"]


def test_the_job_fails_when_every_manifest_is_gone(tmp_path, monkeypatch, capsys):
    files = {}
    monkeypatch.setattr(node_upload, "open_stored", lambda _path, _cluster: connect(files))
    stored, sent = tmp_path / "repository.json", tmp_path / move_aside.LAST_SENT
    config = {"repository": str(stored), "cluster": {"name": "orders"}, "nodes": [{"data": str(tmp_path)}]}
    (tmp_path / "jobs.json").write_text(json.dumps(config))
    arguments = ["proof", "--config", str(tmp_path / "jobs.json")]
    files.update({locate(b"chunk"): b"chunk", "uploads/es1-database.0123456789abcdef": b"{}"})
    assert jobs.main(arguments) == 0  # the first upload runs
    del files["uploads/es1-database.0123456789abcdef"]
    assert jobs.main(arguments) == 2
    assert "every manifest in backups is gone" in capsys.readouterr().err
    files.clear()
    stored.touch()
    sent.write_text("20261201T023000Z-es1-database\n")
    os.utime(sent, (0, 0))
    assert jobs.main(arguments) == 0  # that backup went elsewhere
    os.utime(stored, (0, -1))
    assert jobs.main(arguments) == 2
    assert "this host has uploaded 20261201T023000Z-es1-database" in capsys.readouterr().err


def test_the_schedule_needs_a_repository():
    plan = {"hosts": {"es1": {}}}
    with pytest.raises(ConfigError, match="eventstore_backup_repository is not"):
        settings.build_settings(plan, "es1", SCHEDULE)


def test_the_loss_is_the_age_of_the_note_of_a_running_node(tmp_path):
    continuous_note.create_if_missing(tmp_path)
    continuous_note.renew(tmp_path, time.time() - 500)
    assert results.read_last(str(tmp_path))["uploaded"]["age"] == pytest.approx(500, abs=30)

    def measure(times, **fields):
        node = Node("database", ("eventstored",), Path("/dev/null"), disks=[Disk(1, 2, times, {})], **fields)
        lines = metrics.render(metrics.Facts((), 0.0, [node])).splitlines()
        return [float(line.split()[1]) for line in lines if line.startswith("eventstore_machine_backup_loss_seconds")]

    running, noted = Process(Running(os.getpid(), 0, ())), {continuous_note.NAME: time.time() - 500}
    assert measure(noted, process=running) == [pytest.approx(500, abs=30)]
    assert measure({}, process=running) == []
    assert measure(noted) == []
