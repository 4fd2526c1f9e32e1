# SPDX-License-Identifier: GPL-3.0-or-later
"""The segments, notes and settings of 2.5.0 for a continuous backup of a real 26.1.0 keep their meaning."""

from __future__ import annotations

import json
import shutil
import time
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    expiry,
    node_upload,
    rebuild,
    segments,
    storage,
    verification,
)
from es_manager import jobs
from tests.doubles import logs, memory_storage
from tests.doubles.backup_repository import needs_rclone

NAME = "20261226T023000Z-es2-database"


@pytest.fixture
def stored(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The repository is in an archive, which keeps the times of files, and paths that are too long for Windows."""
    copy = shutil.copytree(Path(__file__).with_name("stored") / "2.5.0-recovery/continuous", tmp_path / "stored")
    shutil.unpack_archive(copy / "files.tar.xz", copy)
    (copy / "jobs.json").write_text((copy / "jobs.json").read_text().replace("/srv/lab", str(copy)))
    monkeypatch.chdir(copy)  # the remote of the stored settings
    return copy


@pytest.fixture
def files(stored: Path) -> dict[str, bytes]:
    root = stored / "orders"
    return {str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*") if path.is_file()}


def test_the_segments_give_the_chunks_of_the_server(stored: Path, files: dict[str, bytes]) -> None:
    repository, copies = memory_storage.connect(files), logs.unpack("26.1.0")
    (base,) = repository.list_backups().backups
    db, position = shutil.copytree(copies / "before/db", stored / "db"), base.backup.position
    chain = segments.find_chain(position, base.epoch_id, segments.list_segments(repository))
    assert chain
    for segment in chain.segments:
        position = rebuild.append(db, position, stored / "orders" / segment.path, segment.end)
    rebuilt, served = (
        {path.name: path.read_bytes() for path in it.glob("chunk-*")} for it in (db, copies / "after/db")
    )
    assert (position, rebuilt) == (95274, served)


def test_the_note_of_an_interrupted_expiry_holds_until_its_copy_is_gone(files: dict[str, bytes]) -> None:
    repository = memory_storage.connect(files)
    assert memory_storage.locate(b"expired", "0123456789abcdef") in repository.read_condemned()
    assert expiry.expire(repository, 30) == expiry.Outcome(copies=1)
    assert not [path for path in files if path.startswith("expiries/")]


def test_a_verification_continues_after_the_last_one(files: dict[str, bytes], monkeypatch: pytest.MonkeyPatch) -> None:
    places, choose = [], verification.choose_share
    monkeypatch.setattr(verification, "MIN_BYTES", 5000)
    monkeypatch.setattr(verification, "choose_share", lambda stored, last: places.append(last) or choose(stored, last))
    verification.verify(memory_storage.connect(files), "es1")
    assert places == ["7bab44b828e3c08e"]
    assert [path[:21] for path in files if path.startswith("checks/")] == ["checks/es1/0000000002"]


def test_the_time_of_the_last_upload_is_that_of_its_note(stored: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "time", lambda: 1798459200 + 12)
    assert results.read_last(str(stored / "data"))["uploaded"]["age"] == 12


def test_the_backup_job_uploads_without_a_local_backup(stored: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    settings, opened = json.loads((stored / "jobs.json").read_text()), []
    made = {"directory": "uploaded", "position": 1, "seconds": 1}
    monkeypatch.setattr(jobs, "_write_event", lambda _settings: "")
    monkeypatch.setattr(jobs.node_backup, "open_source", lambda _params: None)
    monkeypatch.setattr(node_upload, "open_stored", lambda *names: opened.append(names))
    monkeypatch.setattr(node_upload.standing, "require_own", lambda _repository, _database: None)
    monkeypatch.setattr(node_upload, "back_up_directly", lambda *_given, **_how: made)
    settings["cluster"]["tls"] = None  # the certificates are not stored
    assert jobs._copy_node(settings, settings["nodes"][0], [], [], 0).startswith("uploaded")
    assert opened == [(str(stored / "repository.json"), "orders")]


@needs_rclone
@pytest.mark.slow
def test_the_job_proof_finds_the_repository_that_the_host_has_used_and_no_other(stored: Path) -> None:
    assert jobs.main(["proof", "--config", str(stored / "jobs.json")]) == 0
    assert results.read_last(str(stored / "data"))["verified"]["name"] == NAME
    (stored / "orders/repository.json").write_text('{"format": 1, "id": "0123456789abcdef"}')
    with pytest.raises(storage.LostRepository, match="has used the repository a7b4f6cad8977b78"):
        node_upload.open_stored(str(stored / "repository.json"), "orders")
