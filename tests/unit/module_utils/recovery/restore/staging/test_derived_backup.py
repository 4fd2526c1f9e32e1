# SPDX-License-Identifier: GPL-3.0-or-later
"""A derived backup is complete and on disk, fills no disk, and neither loses its sources nor hides their corruption."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import sources
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import (
    blueprint,
    derived_backup,
)
from tests.doubles.corruption import flip, renew_checksum
from tests.doubles.database import make_fault
from tests.unit.module_utils.recovery.restore.staging.test_file_reuse import Pair
from tests.unit.module_utils.recovery.restore.staging.test_staged_files import FIRST, LAST, leave_room, refuse_link
from tests.unit.module_utils.recovery.restore.steps.test_cut_task import BEFORE_DELETIONS, Machine, real


class Cut(Pair):
    """A host that derives a backup which by default ends in the third chunk."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.backups = self.peer.backups

    def keep_only_a_backup(self) -> backup_manifest.Backup:
        backup = self.peer.back_up(self.peer.db)
        shutil.rmtree(self.peer.db)
        return backup

    def derive(self, event: int = 8) -> backup_manifest.Backup:
        offer = self.peer.choose(self.at[event])["offer"]
        new = blueprint.plan_backup(offer, "orders", "orders", "26.1.0")
        derived_backup.derive(self.backups, new, offer, sources.list_sources(self.backups, [str(self.peer.db)]))
        return backup_manifest.load(self.backups.path / new.name)

    def list_derived(self) -> list[str]:
        return derived_backup.remove_cuts(self.backups, "orders", check=True)


@pytest.fixture
def cut(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cut:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    leave_room(monkeypatch, disk.MIB, 0)
    return Cut(tmp_path)


def test_a_derived_backup_that_has_failed_a_check_is_made_again(cut: Cut) -> None:
    derived = cut.derive()
    flip(derived.path / "db" / FIRST, 1000)
    node_copy.note_failure(derived.path)
    node_copy.require_sound(cut.derive())
    assert not cut.backups.noted(derived.name, store.FAILED)


def test_a_derived_backup_in_use_is_not_reported_as_deleted(cut: Cut) -> None:
    derived = cut.derive()
    with store.keep_in_use(derived.path):
        assert derived_backup.remove_cuts(cut.backups, "orders", check=False) == []
    assert cut.list_derived() == [derived.name]


def test_retention_cannot_delete_the_source_meanwhile(cut: Cut, monkeypatch: pytest.MonkeyPatch) -> None:
    backup, link, removed = cut.keep_only_a_backup(), os.link, list[bool]()

    def link_during_retention(source: Path, target: Path) -> None:
        removed.append(cut.backups.remove(backup))
        link(source, target)

    monkeypatch.setattr(os, "link", link_during_retention)
    cut.derive()
    assert set(removed) == {False}


def test_a_backup_with_a_gap_is_not_published(cut: Cut, monkeypatch: pytest.MonkeyPatch) -> None:
    cut.keep_only_a_backup()
    link = os.link
    monkeypatch.setattr(os, "link", lambda source, target: link(source, target) if source.name == FIRST else None)
    with pytest.raises(EventStoreError, match="chunk-000001"):
        cut.derive()
    assert not cut.list_derived()


def test_only_the_chunks_that_no_earlier_backup_has_need_room(cut: Cut, monkeypatch: pytest.MonkeyPatch) -> None:
    base = cut.peer.back_up(cut.fork.close())
    size = sum(path.stat().st_size for path in cut.peer.db.glob("chunk-00000[23].*"))
    leave_room(monkeypatch, size - 1, 0)
    with pytest.raises(node_copy.NoSpace):
        cut.derive(10)
    leave_room(monkeypatch, size, 0)
    assert (cut.derive(10).path / "db" / FIRST).samefile(base.path / "db" / FIRST)


def test_without_hard_links_the_chunks_are_copied_if_they_fit(cut: Cut, monkeypatch: pytest.MonkeyPatch) -> None:
    cut.keep_only_a_backup()
    monkeypatch.setattr(os, "link", refuse_link)
    leave_room(monkeypatch, 0, 0)
    with pytest.raises(node_copy.NoSpace):
        cut.derive()
    leave_room(monkeypatch, disk.MIB, 0)
    node_copy.require_sound(cut.derive())


@pytest.mark.parametrize("has_valid_md5", [False, True])
@pytest.mark.parametrize("name", [FIRST, LAST])
def test_a_backup_whose_chunk_proves_corrupt_is_marked_as_failed(
    cut: Cut, monkeypatch: pytest.MonkeyPatch, name: str, has_valid_md5: bool
) -> None:
    backup = cut.keep_only_a_backup()
    flip(backup.path / "db" / name, 1000)
    if has_valid_md5:
        renew_checksum(backup.path / "db" / name)
    monkeypatch.setattr(os, "link", refuse_link)
    with pytest.raises(EventStoreError, match=name):
        cut.derive()
    assert cut.backups.noted(backup.name, store.FAILED)
    assert not cut.list_derived()


def test_a_corrupt_chunk_of_a_node_is_not_blamed_on_a_backup(cut: Cut) -> None:
    flip(cut.peer.db / LAST, 1000)
    with pytest.raises(ServiceError, match="is corrupt"):
        cut.derive()


def test_each_file_is_synced_with_its_final_content(cut: Cut, monkeypatch: pytest.MonkeyPatch) -> None:
    synced = {}

    def remember(descriptor: int) -> None:
        path = Path(f"/proc/self/fd/{descriptor}").resolve()
        if path.is_file():
            synced[path.name] = path.read_bytes()

    monkeypatch.setattr(os, "fsync", remember)
    for path in (cut.derive().path / "db").iterdir():
        assert synced[path.name] == path.read_bytes(), path.name


def test_a_failed_backup_is_not_replaced_while_another_run_reads_it(cut: Cut) -> None:
    derived = cut.derive()
    node_copy.note_failure(derived.path)
    with store.keep_in_use(derived.path):
        cut.derive()
    assert cut.backups.noted(derived.name, store.FAILED)


# ----------------------------------------------------------------------------------------------------------------------
# What a derived backup does with files that are known to be corrupt, although their checksums are valid.

FIRST_CHUNK, POINT = "chunk-000000.000000", BEFORE_DELETIONS["26.1.0"]


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    return Machine(tmp_path)


def record_corrupt(backup: backup_manifest.Backup, key: str) -> None:
    backup.corrupt = [key]
    (backup.path / backup_manifest.MANIFEST).write_text(backup.to_text())


def test_a_chunk_known_to_be_corrupt_is_refused(machine: Machine) -> None:
    machine.give(real("26.1.0", "after"))
    fault = make_fault(machine.db, machine.db / "index", FIRST_CHUNK, "is corrupt")
    last_verification.write(machine.db, last_verification.Record(1, {FIRST_CHUNK: fault}))
    with pytest.raises(ServiceError, match=f"{FIRST_CHUNK}.*is corrupt, as its last verification has found"):
        machine.derive(POINT)
    assert not list(machine.backups.path.rglob("chunk-*"))


@pytest.mark.parametrize("is_recorded", [False, True])
def test_an_index_recorded_as_corrupt_is_left_out(machine: Machine, *, is_recorded: bool) -> None:
    base = machine.back_up(real("26.1.0", "before"))
    machine.give(real("26.1.0", "after"))
    index = sorted(os.listdir(base.path / "index"))
    assert index
    if is_recorded:
        record_corrupt(base, f"index/{index[0]}")
    derived = machine.derive(POINT)
    assert sorted(os.listdir(derived.path / "index")) == ([] if is_recorded else index)
    assert (derived.path / "db" / FIRST_CHUNK).samefile(base.path / "db" / FIRST_CHUNK)
