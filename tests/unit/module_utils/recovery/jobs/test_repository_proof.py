# SPDX-License-Identifier: GPL-3.0-or-later
"""A verification of the repository is recorded only if there is a backup that can be restored."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import repository_proof
from tests.doubles.memory_storage import add_backup, connect, locate


@pytest.fixture
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, bytes]:
    """The repository of a host whose data are in the working directory, and which has uploaded a backup."""
    stored: dict[str, bytes] = {}
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(repository_proof.node_upload, "open_stored", lambda *_names: connect(stored))
    for when, name in enumerate(("settings", "last-sent"), 1):
        Path(name).write_text("nightly\n")
        os.utime(name, (when, when))
    return stored


def test_a_success_is_recorded_beside_the_data_if_that_is_possible(files: dict[str, bytes], tmp_path: Path) -> None:
    name, note = add_backup(files, 0), Path(move_aside.LAST_PROOF)
    assert (repository_proof.run("settings", "orders").backup, note.exists()) == (name, False)
    repository_proof.run("settings", "orders", str(tmp_path))
    assert note.read_text() == f"{name}\n"
    note.unlink()
    (note / "obstacle").mkdir(parents=True)
    assert repository_proof.run("settings", "orders", str(tmp_path)).warnings


def test_a_backup_that_lacks_a_file_is_not_recorded(files: dict[str, bytes]) -> None:
    add_backup(files, 0)
    del files[locate(b"shared")]
    with pytest.raises(CorruptionError):
        repository_proof.run("settings", "orders", ".")
    assert not Path(move_aside.LAST_PROOF).exists()


def test_an_empty_repository_is_a_loss_only_after_an_upload_with_these_settings(files: dict[str, bytes]) -> None:
    with pytest.raises(CorruptionError, match="every backup is gone, although this host has uploaded nightly"):
        repository_proof.run("settings", "orders", ".")
    assert not repository_proof.run("settings", "orders").backup
    assert not repository_proof.run("settings", "orders", ".", "another").backup
    files["backups/torn"] = b"{"
    with pytest.raises(CorruptionError, match="unreadable") as raised:
        repository_proof.run("settings", "orders", ".")
    assert "every backup is gone" not in str(raised.value)
    files.clear()
    os.utime("settings", (2, 2))
    assert not repository_proof.run("settings", "orders", ".").backup
    assert not Path(move_aside.LAST_PROOF).exists()
