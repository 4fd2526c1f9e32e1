# SPDX-License-Identifier: GPL-3.0-or-later
"""Power cuts and disk faults in a restore, of a named backup and to a point. The index has a disk of its own."""

from __future__ import annotations

import os
import stat
import struct
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import sources
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import (
    blueprint,
    derived_backup,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import cut_task, node_restore
from tests.doubles import restored_node
from tests.doubles.cuts import choose_cut, make_query
from tests.doubles.node_files import Content, NodeFiles, describe_error, read_content
from tests.faults.crash.disks import Disks, Fault

HISTORY = "log~1@20270101T000000Z"


class RestoredNode:
    """The steps and the checks of a restore that replaces the content ``old`` of a stopped node with ``new``."""

    db: Path
    index: Path
    backups: Path
    config: Path
    backup_name: str
    old: Content
    new: Content

    def mark_as_original(self) -> None:
        history_marker.note_directory(str(self.config), str(self.db))
        history_marker.record(str(self.config), str(self.db), history_marker.make_mark("original", "26.1.0"))

    def _needs_files(self) -> bool:
        mark = history_marker.read_mark(str(self.db))
        return not (mark and mark.history == HISTORY) and "staged" not in restored_node.look(self.order)

    def _stage(self, packed: str, **how: t.Any) -> dict[str, t.Any]:
        progress: dict[str, t.Any] = restored_node.stage(self.order, packed, **how)["progress"]
        if progress["corrupt"]:  # the playbook would look for another source
            raise ServiceError(f"{blueprint.Blueprint.unpack(packed).pieces[progress['corrupt'][0]].path} is corrupt")
        return progress

    def _finish(self) -> None:
        node_restore.replace(self.order)
        node_restore.finish(self.order)

    @property
    def order(self) -> node_restore.Order:
        places = {"data": str(self.db), "index": str(self.index), "config": str(self.config), "path": str(self.backups)}
        return restored_node.make_order(backup=self.backup_name, history=HISTORY, **places)

    def check_unmixed(self) -> None:
        """Require old or new data wherever a node could start."""
        if (self.db / "writer.chk").exists():
            assert read_content(self.db, self.index) in (self.old, self.new)
        else:
            assert Path(f"{self.config}.restore").read_text().split()[0] == HISTORY

    def check_finished(self, restored_by: str, *, needs_index: bool = True) -> None:
        found = read_content(self.db, self.index)
        assert found == self.new or (not needs_index and found == self.new._replace(indexed=[]))
        assert stat.S_IMODE((self.db / "chunk-000001.000000").stat().st_mode) == 0o640
        assert all(path.stat().st_mode & 0o040 for path in self.index.glob("*-*-*-*"))
        record = history_marker.read(str(self.config), str(self.db))
        assert (record.history, record.is_vouched_for) == (HISTORY, True)
        assert not [
            *self.db.glob(".restore-*/*"),
            *self.index.glob(".restore-*/*"),
            *self.config.parent.glob("*.restore"),
        ]
        (aside,) = self.db.glob("before-restore-*")
        if restored_by == "restore_in_the_place_of_the_old_data":
            assert not [*aside.glob("chunk-*"), *self.index.glob("before-restore-*/*-*-*-*")]
        else:
            assert read_content(aside, self.index / aside.name) == self.old


class Host(RestoredNode):
    """A stopped node that has written more since its backup. Each ``restore_*`` is a way back to that time."""

    def __init__(self, disks: Disks) -> None:
        self.db, self.index, self.backups = (disks.add(name) for name in ("data", "index", "backups"))
        self.config = disks.add("etc") / "node.yaml"
        files = NodeFiles(self.db, self.index)
        self.new, self._cut = files.write(3), files.writer.position
        self.backup = backup_manifest.Backup("orders", "es1/database", "26.1.0", "20261218T000000Z")
        backups = store.Store(str(self.backups), "orders")
        backups.create()
        node_copy.fill(backups, self.backup, str(self.db), str(self.index), None, lambda: None)
        self.old = files.write(2)
        self._filter = self.index / "stream-existence/streamExistenceFilter.chk"
        self._filter.parent.mkdir()
        self._filter.write_bytes(struct.pack("<q", files.writer.position))
        self.backup_name = self.backup.name
        self.mark_as_original()

    def restore_the_whole_backup(self) -> None:
        node_restore.restore_backup(self.order)
        node_restore.finish(self.order)

    def restore_until(self, **instead: str) -> None:
        if self._needs_files():
            asked = {**self._ask(until=str(self._cut)), **instead}
            offer = choose_cut(asked, {"es1": cut_task.survey(make_query(asked))})["offer"]
            self._stage(self._describe(asked, offer))
        self._finish()

    def restore_in_the_place_of_the_old_data(self) -> None:
        if self._needs_files():
            packed = self._describe(self._ask(backup=self.backup.name))
            self._stage(packed, verify=True, only_kept=True)
            self._stage(packed, verify=True, discard=True)
        self._finish()

    def restore_from_another_host(self) -> None:
        if self._needs_files():
            packed = self._describe(self._ask(backup=self.backup.name))
            progress = self._stage(packed, verify=True, is_local=False)
            for key in progress["missing"]:  # as a transfer delivers them
                part, name = key.split("/")
                atomic.write(Path(progress["staging"][part], name), (self.backup.path / key).read_bytes(), mode=0o600)
            self._stage(packed, verify=True, is_local=False)
        self._finish()

    def restore_until_from_its_own_log(self) -> None:
        self.restore_until(path=str(self.backups / "none"))  # so that a complete chunk becomes the active one

    def derive_backup(self) -> None:
        """Cut the node's own log, so that a complete chunk is copied and filled up with zeros."""
        asked = {**self._ask(until=str(self._cut)), "path": str(self.backups / "derived")}
        offer = choose_cut(asked, {"es1": cut_task.survey(make_query(asked))})["offer"]
        backups, new = store.Store(asked["path"], "orders"), blueprint.plan_backup(offer, "orders", "orders", "26.1.0")
        derived_backup.derive(backups, new, offer, sources.list_sources(backups, [str(self.db)]))

    def _ask(self, backup: str = "", until: str | None = None) -> dict[str, t.Any]:
        params = {"path": str(self.backups), "data": [str(self.db)], "cluster": "orders", "target": "orders"}
        return {**params, "version": "26.1.0", "history": "", "backup": backup, "until": until}

    def _describe(self, asked: dict[str, t.Any], *offers: t.Any) -> str:
        described = blueprint.describe(make_query(asked), offers)
        if not described.blueprint:
            raise ServiceError(described.errors[0])
        return described.blueprint

    def check_finished(self, restored_by: str, *, needs_index: bool = True) -> None:
        super().check_finished(restored_by, needs_index=needs_index)
        assert not self._filter.exists()

    def list_backup_notes(self) -> list[str]:
        return [path.name for path in self.backups.glob("orders/.notes/*")]


WAYS = [name for name in vars(Host) if name.startswith("restore_")]


@pytest.fixture
def host(disks: Disks, monkeypatch: pytest.MonkeyPatch) -> Host:
    monkeypatch.setattr(node_restore, "require_stopped", lambda *_any: None)  # which asks the other nodes
    return Host(disks)


@pytest.mark.parametrize("way", [way for way in WAYS if way != "restore_until"])
def test_a_power_cut_leaves_old_or_new_data(disks: Disks, host: Host, way: str) -> None:
    act = getattr(host, way)
    for crash in disks.cut_power(act):
        host.check_unmixed()
        if crash.is_done:
            host.check_finished(way)
        elif disks.is_full or disks.crash_states % 8 == 0:
            act()
            host.check_finished(way)


@pytest.mark.parametrize("way", WAYS[:3])
@pytest.mark.parametrize("fault", [Fault.FULL, Fault.UNWRITABLE])
@pytest.mark.parametrize("disk", ["data", "index"])
def test_a_disk_that_cannot_write_is_named_and_condemns_no_backup(
    disks: Disks, host: Host, way: str, fault: Fault, disk: str
) -> None:
    act = getattr(host, way)
    for failure in disks.inject(fault, act, on=disks.root / disk, quick=2):
        assert describe_error(failure.error).startswith(str(disks.root / disk))
        assert host.list_backup_notes() == []
        host.check_unmixed()
        act()
        host.check_finished(way)


@pytest.mark.parametrize("way", WAYS[:2])
@pytest.mark.parametrize("disk", ["data", "index"])
def test_a_bad_sector_in_the_old_data_does_not_stop_it(disks: Disks, host: Host, way: str, disk: str) -> None:
    act, old_files = getattr(host, way), set(disks.root.glob(f"{disk}/**/*"))
    for failure in disks.inject(Fault.UNREADABLE, act, on=disks.root / disk, quick=5):
        path = failure.operation.path
        assert host.list_backup_notes() == []
        if failure.error:  # a file that this run has written, or a source that was chosen while it could be read
            assert path not in old_files or (way == "restore_until" and path.name.endswith((".chk", ".000000")))
            assert (
                describe_error(failure.error)
                .replace("[Errno 5] Input/output error: '", "")
                .startswith(str(path.parent))
            )
            host.check_unmixed()
            act()
        host.check_finished(way, needs_index=False)


def test_a_bad_sector_in_the_backup_marks_it_and_changes_no_data(disks: Disks, host: Host) -> None:
    for failure in disks.inject(Fault.UNREADABLE, host.restore_the_whole_backup, on=host.backup.path, quick=8):
        name = os.path.relpath(failure.operation.path, host.backup.path)
        if name.startswith("index/") or not failure.error:  # the node rebuilds it, or it was read before
            assert not failure.error
            host.check_finished("restore_the_whole_backup", needs_index=False)
            continue
        assert str(host.backup.path) in describe_error(failure.error)
        assert f"{name} is corrupt" in str(failure.error) or f"{name} cannot be read" in str(failure.error)
        assert host.list_backup_notes() == [f"{host.backup.name}.failed"] or name == "backup.json"
        assert read_content(host.db, host.index) == host.old


def test_a_derived_backup_is_whole_or_absent(disks: Disks) -> None:
    host = Host(disks)
    for crash in disks.cut_power(host.derive_backup):
        made = list(host.backups.glob("derived/orders/[!.]*"))
        assert len(made) >= crash.is_done
        for path in made:
            assert read_content(path / "db").log == host.new.log
