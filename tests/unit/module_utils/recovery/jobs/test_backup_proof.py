# SPDX-License-Identifier: GPL-3.0-or-later
"""A verification by the playbook records only what it has verified."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import document
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store, trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import backup_proof, repository_proof
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import node_upload
from tests.doubles.database import Database
from tests.doubles.memory_storage import add_backup, connect

NAME, REQUEST = "1-es1", backup_proof.Request("orders", trial_start.Software("node", "26.1.0"), 900)
OURS, ANOTHER = (f"{digit * 8}-0000-0000-0000-000000000000" for digit in "12")


@pytest.fixture
def backups(tmp_path: Path) -> store.Store:
    (tmp_path / "orders" / NAME).mkdir(parents=True)
    made = Backup("orders", "es1", "26.1.0", "1", event="event", database=OURS)
    (tmp_path / "orders" / NAME / "backup.json").write_text(made.to_text())
    return store.Store(str(tmp_path), "orders")


def verify(backups: store.Store, *, check: bool = False, **given: t.Any) -> t.Any:
    return backup_proof.verify(REQUEST._replace(**given), str(backups.path.parent), check=check)


@pytest.mark.parametrize("database_id", [OURS, ANOTHER])
def test_a_verdict_is_recorded_only_for_the_database_of_the_node(
    backups: store.Store, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, database_id: str
) -> None:
    database = Database(tmp_path / "db")
    database.write(500)
    database.begin_epoch(database_id)
    notes = []
    monkeypatch.setattr(trial_start, "verify_backup", Mock(side_effect=[ServiceError("slow"), ServiceError("bad"), ""]))

    def list_notes() -> list[str]:
        return [name for name in (move_aside.FAILED_PROOF, move_aside.LAST_PROOF) if (database.path / name).exists()]

    for text in ("slow", "bad"):
        with pytest.raises(ServiceError, match=text):
            verify(backups, data=str(database.path))
        notes.append(list_notes())
        backups.note_failure(NAME)
    result = verify(backups, data=str(database.path))
    assert (result.event, result.warnings) == ("event", [])
    expected = [[], [move_aside.FAILED_PROOF], [move_aside.LAST_PROOF]] if database_id == OURS else [[], [], []]
    assert [*notes, list_notes()] == expected


def test_a_verification_says_what_it_could_not_do(
    backups: store.Store, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(trial_start, "verify_backup", lambda *_given: "the event was not read")
    monkeypatch.setattr(backup_proof.state_files, "write_job_note", Mock(side_effect=OSError))
    assert verify(backups, check=True).event == "event"
    assert verify(backups, backup="2-es1") is None
    for db, warnings in (("", 1), (f"{tmp_path}/missing", 1), (str(tmp_path), 2)):
        result = verify(backups, data=db)
        assert (result.event, len(result.warnings)) == ("", warnings)


def test_the_named_backup_of_a_repository_is_verified(monkeypatch: pytest.MonkeyPatch) -> None:
    def run(_settings: str, _cluster: str, data: str, backup: str, *_drill: object) -> SimpleNamespace:
        return SimpleNamespace(backup=backup, summarize=lambda: "intact", warnings=data.split())

    files: dict[str, bytes] = {}
    old, new = add_backup(files, 1), add_backup(files, 2)
    monkeypatch.setattr(node_upload, "open_stored", lambda *_given: connect(files))
    monkeypatch.setattr(repository_proof, "run", run)
    for name, found in ((None, new), (old, old), ("missing", "")):
        assert repository_proof.verify(REQUEST._replace(backup=name), "settings", check=True).backup == found
    assert repository_proof.verify(REQUEST, "settings", check=False) == repository_proof.Verified("", warnings=[])
    result = repository_proof.verify(REQUEST._replace(backup=old, data="/data"), "settings", check=False)
    assert (result.backup, result.summary, result.warnings, result.is_whole) == (old, "intact", ["/data"], False)


def test_a_host_without_yaml_is_refused_even_in_a_dry_run(
    backups: store.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(document, "HAS_YAML", False)
    with pytest.raises(HostError, match="PyYAML"):
        verify(backups, check=True)
