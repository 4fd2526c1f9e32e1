# SPDX-License-Identifier: GPL-3.0-or-later
"""The modules for backups respect check mode, replace only a corrupt copy, and record only what they have verified."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    catalog,
    download,
    mounts,
    store,
    trial_start,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import repository_proof
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import node_upload
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from ansible_collections.eventstore.cluster.plugins.modules.internal import (
    es_backup_import,
    es_backup_info,
    es_backup_proof,
    es_backup_receive,
)
from tests.doubles.database import Database, back_up
from tests.doubles.memory_storage import add_backup, connect

if t.TYPE_CHECKING:
    from tests.conftest import RunModule

NAME, SOFTWARE = "1-es1", {"executable": "node", "version": "26.1.0"}
OURS, ANOTHER = (f"{digit * 8}-0000-0000-0000-000000000000" for digit in "12")


@pytest.fixture
def backups(tmp_path: Path) -> store.Store:
    (tmp_path / "orders" / NAME).mkdir(parents=True)
    made = Backup("orders", "es1", "26.1.0", "1", event="event", database=OURS)
    (tmp_path / "orders" / NAME / "backup.json").write_text(made.to_text())
    return store.Store(str(tmp_path), "orders")


def locate(backups: store.Store, **given: object) -> dict[str, t.Any]:
    return {"path": str(backups.path.parent), "cluster": "orders", **given}


def run(module: t.Any, arguments: dict[str, t.Any], **how: bool) -> t.Any:
    arguments = {**SOFTWARE, **arguments}
    return module.run(
        {name: arguments.get(name, spec.get("default")) for name, spec in module.ARGUMENTS.items()}, **how
    )


def test_a_backup_gets_check_mode(run_module: RunModule, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_upload, "run", lambda _params, check: {"check": check})
    arguments = {"name": "es1/database", "data": "/data", "cluster": {"name": "orders", "endpoints": ["127.0.0.1:9"]}}
    assert run_module("es_backup", arguments, check=True)["check"]


@pytest.mark.parametrize("given", [{}, {"data": "/data", "repository": "/settings"}])
def test_an_import_gets_check_mode_and_its_arguments(
    run_module: RunModule, monkeypatch: pytest.MonkeyPatch, given: dict[str, str]
) -> None:
    monkeypatch.setattr(
        es_backup_import.imported_backup, "run", lambda it, check: {"got": [check, it.data, it.repository]}
    )
    result = run_module("es_backup_import", {"source": "/copy", "cluster": "c", "version": "1", **given}, check=True)
    assert result["got"] == [True, given.get("data", ""), given.get("repository", "")]


@pytest.mark.parametrize("source", ["command", "repository"])
def test_only_a_missing_or_corrupt_backup_is_received(
    backups: store.Store, run_module: RunModule, monkeypatch: pytest.MonkeyPatch, source: str
) -> None:
    received, task = [], locate(backups, **{source: "/source"})
    monkeypatch.setattr(download, "receive", lambda _store, name, *_rest: received.append(("command", name)))
    monkeypatch.setattr(stored_task, "receive", lambda _store, name, *_rest: received.append(("repository", name)))
    assert run_module("es_backup_receive", {**task, "backup": "2-es1"}, check=True)["changed"]
    database = Database(backups.path.parent / "db")
    database.write(100)
    made = back_up(database.path, backups.path.parent, "3").name
    assert not run(es_backup_receive, {**task, "backup": made}, check=False)["changed"]
    assert run_module("es_backup_receive", {**task, "backup": "../other"})["failed"]
    backups.note_failure(made, ["db/writer.chk"])
    for name in (made, NAME, "2-es1"):  # marked, without a log, and missing
        assert run(es_backup_receive, {**task, "backup": name}, check=False)["changed"]
    assert received == [(source, made), (source, NAME), (source, "2-es1")]


def test_a_listing_answers_only_what_is_asked(
    backups: store.Store, tmp_path: Path, run_module: RunModule, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(catalog, "list_away", str.split)
    monkeypatch.setattr(mounts, "FSTAB", tmp_path / "fstab")
    monkeypatch.chdir(tmp_path)
    (tmp_path / move_aside.LAST_SENT).write_text(f"{NAME}\n")
    assert run_module("es_backup_info", locate(backups, backup=NAME), check=True)["exists"]
    assert not run(es_backup_info, locate(backups, backup="2-es1"))["exists"]
    assert run(es_backup_info, locate(backups, command="a b"))["away"] == ["a", "b"]
    assert not any(run(es_backup_info, locate(backups, brief=True)).values())
    listed = run(es_backup_info, locate(backups, data=str(tmp_path)))
    assert (bool(listed["backups"][0]["sent"]), "warnings" in listed) == (True, False)
    mounts.FSTAB.write_text(f"disk {backups.path} ext4\n")
    assert "No disk is mounted" in run(es_backup_info, locate(backups))["warnings"][0]


@pytest.mark.parametrize("database_id", [OURS, ANOTHER])
def test_a_verdict_is_recorded_only_for_the_database_of_the_node(
    backups: store.Store, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, database_id: str
) -> None:
    database = Database(tmp_path / "db")
    database.write(500)
    database.begin_epoch(database_id)
    task, notes = locate(backups, options={"Db": str(database.path)}), []
    monkeypatch.setattr(trial_start, "verify_backup", Mock(side_effect=[ServiceError("slow"), ServiceError("bad"), ""]))

    def list_notes() -> list[str]:
        return [name for name in (move_aside.FAILED_PROOF, move_aside.LAST_PROOF) if (database.path / name).exists()]

    for text in ("slow", "bad"):
        with pytest.raises(ServiceError, match=text):
            run(es_backup_proof, task, check=False)
        notes.append(list_notes())
        backups.note_failure(NAME)
    result = run(es_backup_proof, task, check=False)
    assert (result["event"], "warnings" in result) == ("event", False)
    expected = [[], [move_aside.FAILED_PROOF], [move_aside.LAST_PROOF]] if database_id == OURS else [[], [], []]
    assert [*notes, list_notes()] == expected


def test_a_verification_says_what_it_could_not_do(
    backups: store.Store, tmp_path: Path, run_module: RunModule, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(trial_start, "verify_backup", lambda *_given: "the event was not read")
    monkeypatch.setattr(es_backup_proof.state_files, "write_job_note", Mock(side_effect=OSError))
    assert run_module("es_backup_proof", locate(backups, **SOFTWARE), check=True)["event"] == "event"
    assert run(es_backup_proof, locate(backups, backup="2-es1"), check=False)["backup"] == ""
    for db, warnings in ((None, 1), (f"{tmp_path}/missing", 1), (str(tmp_path), 2)):
        result = run(es_backup_proof, locate(backups, options={"Db": db}), check=False)
        assert (result["event"], len(result["warnings"])) == ("", warnings)


def test_the_named_backup_of_a_repository_is_verified(monkeypatch: pytest.MonkeyPatch) -> None:
    def verify(_settings: str, _cluster: str, data: str, backup: str, *_drill: object) -> SimpleNamespace:
        return SimpleNamespace(backup=backup, summarize=lambda: "intact", warnings=data.split())

    files: dict[str, bytes] = {}
    old, new, task = add_backup(files, 1), add_backup(files, 2), {"repository": "settings"}
    monkeypatch.setattr(node_upload, "open_stored", lambda *_given: connect(files))
    monkeypatch.setattr(repository_proof, "run", verify)
    for name, found in ((None, new), (old, old), ("missing", "")):
        assert run(es_backup_proof, {**task, "backup": name}, check=True)["backup"] == found
    assert run(es_backup_proof, task, check=False) == {"changed": False, "backup": ""}
    result = run(es_backup_proof, {**task, "backup": old, "options": {"Db": "/data"}}, check=False)
    assert (result["backup"], result["msg"], result["warnings"]) == (old, "intact", ["/data"])


def test_a_host_without_yaml_is_refused_even_in_a_dry_run(
    backups: store.Store, run_module: RunModule, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(es_backup_proof, "require_yaml", lambda module: module.fail_json(msg="no PyYAML"))
    assert run_module("es_backup_proof", locate(backups, **SOFTWARE), check=True)["msg"] == "no PyYAML"
