# SPDX-License-Identifier: GPL-3.0-or-later
"""What passes between the controller and a host when a whole backup is restored, and that a dry run copies nothing."""

from __future__ import annotations

import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.node_restore import (
    RestoreOutcome,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backup_copies
from tests.doubles import restored_node
from tests.doubles.database import back_up
from tests.doubles.timed_node import Node

NAME = "1-es2-database"


class Machine(transfer.Controller):
    def has(self, path: str) -> bool:
        return os.path.exists(path)


class Play:
    """Backups in the directories controller and host. ``task``: that of the last call of ``open``."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.node = folder, Node(folder)
        self.order = restored_node.make_order(data=str(self.node.db), path=str(folder / "host"), backup=NAME)

    def back_up(self, place: str, time: str = "1") -> None:
        self.node.write_until(2)
        back_up(self.node.db, self.folder / place, time)

    def list_backups(self, place: str) -> list[str]:
        return sorted(path.name for path in self.folder.glob(f"{place}/orders/[!.]*"))

    def open(self, *, check: bool = False) -> backup_copies.Copies:
        self.task: t.Any = mock.Mock(is_dry_run=check, is_on_windows=False, host="es1")
        return backup_copies.open_copies(self.task, str(self.folder / "controller"))


@pytest.fixture
def play(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Play:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    monkeypatch.setattr(transfer, "Machine", lambda _action: Machine())
    monkeypatch.setattr(transfer, "reach", lambda _action, host: Machine() if host == "es2" else None)
    return Play(tmp_path)


def test_a_backup_of_the_controller_is_sent_once_before_the_node_gets_it(play: Play) -> None:
    assert play.open().put(play.order) is play.task.call.return_value
    play.back_up("controller")
    assert (play.open(check=True).put(play.order), play.task.call.called) == (RestoreOutcome(is_changed=True), False)
    assert play.list_backups("host") == []
    play.open().put(play.order)
    assert (play.list_backups("host"), play.task.call.called) == ([NAME], True)
    assert play.open(check=True).put(play.order) is play.task.call.return_value


def test_fetching_a_backup_for_a_restore_deletes_no_other(play: Play) -> None:
    play.back_up("controller", "0")
    play.back_up("host")
    assert [play.open(check=check).fetch(play.order) for check in (True, False)] == [True, True]
    shutil.rmtree(play.folder / "host")
    assert not play.open().fetch(play.order)
    assert play.list_backups("controller") == ["0-es2-database", NAME]


def test_a_backup_counts_as_received_only_when_the_host_has_it(play: Play) -> None:
    play.back_up("peer")
    for host, check, received in (
        ("es2", True, False),
        ("es3", False, False),
        ("es2", False, True),
        ("es3", False, True),
    ):
        has_it = play.open(check=check).receive(play.order, host, str(play.folder / "peer/orders" / NAME))
        assert (has_it, play.list_backups("host")) == (received, [NAME] * received)


def test_the_operator_learns_where_the_old_data_are() -> None:
    assert [RestoreOutcome(True, 5, previous).describe().split()[-1] for previous in ("", "/old")] == ["5", "/old"]
