# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backups a download, a clone and the end of a restore delete, and that they delete no other."""

from __future__ import annotations

import contextlib
import os
import shutil
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup, BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import download, store, trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import clone, derived_backup
from tests.doubles.corruption import flip
from tests.doubles.database import Database, back_up

CHUNK, TIME = "db/chunk-000000.000000", "20261218T000000Z"


@pytest.fixture
def made(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Backup:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    Database(tmp_path / "db").write(1500)
    return back_up(tmp_path / "db", tmp_path / "backups", TIME)


def add(backups: store.Store, node: str, cut_of: str = "") -> str:
    backup = Backup("orders", node, "3.4.0", "20261217T000000Z", cut_of=cut_of)
    (backups.path / backup.name).mkdir()
    (backups.path / backup.name / "backup.json").write_text(backup.to_text())
    return backup.name


def list_names(backups: store.Store) -> set[str]:
    return {path.name for path in backups.path.glob("[!.]*")}


@pytest.mark.parametrize("is_marked", [False, True])
@pytest.mark.parametrize("arrives_intact", [False, True])
def test_a_download_replaces_only_a_corrupt_copy_and_only_with_an_intact_one(
    tmp_path: Path, made: Backup, is_marked: bool, arrives_intact: bool
) -> None:
    backups, offsite = store.Store.around(made.path), shutil.copytree(made.path, tmp_path / "offsite")
    other = add(backups, "es1/database")
    flip(made.path / CHUNK, 300)
    own = (made.path / CHUNK).read_bytes()
    if is_marked:
        backups.note_failure(made.name, [CHUNK])
    if not arrives_intact:
        flip(offsite / CHUNK, 400)
    is_replaced = is_marked and arrives_intact
    with contextlib.nullcontext() if is_replaced else pytest.raises(EventStoreError):
        download.receive_with(backups, made.name, lambda target: shutil.copytree(offsite, target / "copy"), "test")
    assert (made.path / CHUNK).read_bytes() == ((offsite / CHUNK).read_bytes() if is_replaced else own)
    assert list_names(backups) == {made.name, other}
    assert bool(backups.noted(made.name, store.FAILED)) == (is_marked and not is_replaced)


def test_a_clone_deletes_only_the_copies_of_earlier_clones(
    tmp_path: Path, made: Backup, monkeypatch: pytest.MonkeyPatch
) -> None:
    backups = store.Store.around(made.path)
    add(backups, clone.NODE)
    monkeypatch.setattr(trial_start, "reserve_scratch", mock.Mock(side_effect=InterruptedError))  # no server is started
    with pytest.raises(InterruptedError):
        clone.make(made, backups, mock.Mock(options={"Db": str(tmp_path)}, version="3.4.0"), None, 1)
    assert list_names(backups) == {made.name}


def test_a_restore_deletes_only_the_backups_that_were_derived_for_its_cluster(made: Backup) -> None:
    backups = store.Store.around(made.path)
    own, other = (
        add(backups, BackupName.of_cut(TIME, 5, "a" * 36, name).node, made.name) for name in ("orders", "shop")
    )
    named_alike = add(backups, BackupName.of_cut(TIME, 6, "a" * 36, "orders").node)
    for check in (True, False):
        assert derived_backup.remove_cuts(backups, "orders", check=check) == [own]
        assert list_names(backups) == {made.name, other, named_alike, *([own] if check else [])}
