# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook backups reads each host with one call, in the places that the inventory names."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import mounts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backups, restorable
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import backups as windows_backups
from tests.doubles.backup_steps import Play, play
from tests.doubles.calls import call_here

__all__ = ["play"]
NAME, AWAY = "1-es1", "20261218T023000Z-es2-database"


def test_one_call_reads_the_backups_the_notes_and_the_logs(
    play: Play, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "orders" / NAME).mkdir(parents=True)
    (tmp_path / "orders" / NAME / "backup.json").write_text(Backup("orders", "es1", "26.1.0", "1").to_text())
    (tmp_path / move_aside.LAST_SENT).write_text(f"{NAME}\n")
    monkeypatch.setattr(mounts, "FSTAB", tmp_path / "fstab")
    play.plan["hosts"]["es1"]["nodes"][0]["options"]["Db"], play.call.side_effect = str(tmp_path), call_here
    backups.read_host(task := play.make_task(eventstore_backup_dir=str(tmp_path)))
    (listed,) = notes.need(backups.NOTED.of("es1"))["backups"]
    assert (listed["name"], bool(listed["sent"]), play.call.call_count, task.passed_on) == (NAME, True, 1, {})
    assert notes.recall(restorable.LOGS.of("es1"))
    mounts.FSTAB.write_text(f"disk {tmp_path}/orders ext4\n")
    backups.read_host(task)
    assert "No disk is mounted" in task.passed_on["warnings"][0]


def test_the_backups_in_other_storage_are_in_the_table(play: Play) -> None:
    play.call.side_effect, play.module.return_value = call_here, {"failed": True}
    backups.show_table(play.make_task(eventstore_backup_list=f"echo {AWAY}"))
    assert play.read_lines()[1].split() == [AWAY, "other", "storage", "yes"]


def test_a_windows_host_that_cannot_list_is_not_one_without_backups(play: Play, monkeypatch: t.Any) -> None:
    monkeypatch.setattr(Task, "is_on_windows", True)
    monkeypatch.setattr(Task, "open_windows", mock.MagicMock(**{"return_value.__exit__.return_value": False}))
    monkeypatch.setattr(windows_backups, "describe_backups", mock.Mock(side_effect=HostError("silent")))
    with pytest.raises(HostError, match="silent"):
        backups.read_host(play.make_task())
    assert notes.recall(backups.NOTED.of("es1")) is None
    with pytest.raises(HostError, match="eventstore_backup_list does not run on Windows"):
        backups.show_table(play.make_task(eventstore_backup_list="list"))
