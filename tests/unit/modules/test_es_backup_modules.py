# SPDX-License-Identifier: GPL-3.0-or-later
"""The modules for backups respect check mode, and replace only a corrupt copy."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import download, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import node_upload
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import receive_task
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from tests.doubles.database import Database, back_up

if t.TYPE_CHECKING:
    from tests.conftest import RunModule

NAME = "1-es1"
OURS = "11111111-0000-0000-0000-000000000000"


@pytest.fixture
def backups(tmp_path: Path) -> store.Store:
    (tmp_path / "orders" / NAME).mkdir(parents=True)
    made = Backup("orders", "es1", "26.1.0", "1", event="event", database=OURS)
    (tmp_path / "orders" / NAME / "backup.json").write_text(made.to_text())
    return store.Store(str(tmp_path), "orders")


def test_a_backup_gets_check_mode(run_module: RunModule, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_upload, "run", lambda _params, check: {"check": check})
    arguments = {"name": "es1/database", "data": "/data", "cluster": {"name": "orders", "endpoints": ["127.0.0.1:9"]}}
    assert run_module("es_backup", arguments, check=True)["check"]


@pytest.mark.parametrize("source", ["command", "repository"])
def test_only_a_missing_or_corrupt_backup_is_received(
    backups: store.Store, monkeypatch: pytest.MonkeyPatch, source: str
) -> None:
    def receive(name: str, *, check: bool = False) -> bool:
        query = LogQuery("orders", str(backups.path.parent), backup=name)
        if source == "command":
            return receive_task.with_command(query, "get", check=check)
        return receive_task.from_repository(query, stored_task.Access("orders", "/source"), check=check)

    received = []
    monkeypatch.setattr(download, "receive", lambda _store, name, *_rest: received.append(("command", name)))
    monkeypatch.setattr(stored_task, "receive", lambda _store, name, *_rest: received.append(("repository", name)))
    assert receive("2-es1", check=True)
    database = Database(backups.path.parent / "db")
    database.write(100)
    made = back_up(database.path, backups.path.parent, "3").name
    assert not receive(made)
    with pytest.raises(EventStoreError, match="expected the name"):
        receive("../other")
    backups.note_failure(made, ["db/writer.chk"])
    for name in (made, NAME, "2-es1"):  # marked, without a log, and missing
        assert receive(name)
    assert received == [(source, made), (source, NAME), (source, "2-es1")]
