# SPDX-License-Identifier: GPL-3.0-or-later
"""Power cuts and disk faults in a backup and its retention."""

from __future__ import annotations

import itertools
import json
import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import download, node_backup, store
from tests.doubles.node_files import NodeFiles, describe_error, read_content
from tests.doubles.running_node import RunningNode
from tests.faults.crash.disks import Disks, Fault

YEAR_2023 = 1_700_000_000


class Host:
    """A node with a data disk and a backup disk. ``contents``: what it had at each backup."""

    def __init__(self, disks: Disks) -> None:
        self.files, self.disk = NodeFiles(disks.add("data")), disks.add("backups")
        self.store = self.disk / "orders"
        self.contents = [self.files.write(3)]

    def add_older_backup(self) -> None:
        older = Path(self.back_up()["directory"])
        store.Store.around(older).note(older.name, store.SENT)
        self.contents.append(self.files.write(2))

    def back_up(self, **given: object) -> dict[str, t.Any]:
        source = RunningNode(self.files.db, self.disk).source
        params = {"name": "es1/database", "cluster": {"name": "orders"}, "event": "", "keep": 1, **given}
        return node_backup.run(params, check=False, source=source)

    def list_whole_backups(self) -> list[Path]:
        """List what looks like a backup. Each must be an exact copy of the node at some time."""
        found = sorted(self.store.glob("[!.]*"))
        for path in found:
            assert read_content(path / "db", path / "index") in self.contents
            listed = json.loads((path / "backup.json").read_bytes())["files"]
            assert sorted(listed) == sorted(str(file.relative_to(path)) for file in path.glob("*/*"))
            assert sorted(os.listdir(path)) == ["backup.json", "db", "index"]
        return found

    def list_notes(self) -> list[str]:
        return sorted(path.suffix for path in self.store.glob(".notes/*"))

    def assert_finished(self) -> None:
        (only,) = self.list_whole_backups()
        assert read_content(only / "db", only / "index") == self.contents[-1]
        assert {path.name for path in self.store.glob(".*")} <= {".notes"}
        note = self.files.db / "last-backup"
        assert (note.read_text(), note.stat().st_mtime < YEAR_2023 * 1.01) == (f"{only.name}\n", True)
        assert (self.files.db / "last-backup-disk").read_text().startswith(f"{self.store}\n")
        assert not list(self.files.db.glob(".*"))


@pytest.fixture
def host(disks: Disks, monkeypatch: pytest.MonkeyPatch) -> Host:
    monkeypatch.setattr(
        node_backup, "time", mock.Mock(wraps=node_backup.time, time=itertools.count(YEAR_2023).__next__)
    )
    return Host(disks)


@pytest.mark.parametrize("has_older", [False, True])
def test_a_power_cut_leaves_only_whole_backups(disks: Disks, host: Host, has_older: bool) -> None:
    if has_older:
        host.add_older_backup()
    for crash in disks.cut_power(host.back_up):
        assert len(host.list_whole_backups()) >= has_older
        if crash.is_done:
            host.assert_finished()
            assert host.list_notes() == []
        elif disks.is_full or disks.crash_states % 8 == 0:
            host.back_up()
            host.assert_finished()


def test_a_received_backup_is_whole_or_absent(disks: Disks, host: Host, tmp_path: Path) -> None:
    away = Path(shutil.move(host.back_up()["directory"], tmp_path))
    backups = store.Store(str(host.disk), "orders")
    for crash in disks.cut_power(lambda: download.receive(backups, away.name, f'cp -a {away}/. "$BACKUP"')):
        assert len(host.list_whole_backups()) >= crash.is_done


def test_a_corrupt_backup_is_never_without_its_mark(disks: Disks, host: Host) -> None:
    chunk = host.files.db / "chunk-000000.000000"
    chunk.write_bytes(chunk.read_bytes().replace(b"xxx", b"xyx", 1))

    def back_up() -> None:
        with pytest.raises(ServiceError, match="corrupt"):
            host.back_up()

    for crash in disks.cut_power(back_up):
        made = list(host.store.glob("[!.]*"))
        assert len(made) >= crash.is_done
        for path in made:
            assert (host.store / f".notes/{path.name}.failed").read_text() == f"db/{chunk.name}\n"


@pytest.mark.parametrize("fault", [Fault.FULL, Fault.UNWRITABLE])
def test_a_failing_backup_disk_is_named_and_costs_no_backup(disks: Disks, host: Host, fault: Fault) -> None:
    host.add_older_backup()
    for failure in disks.inject(fault, lambda: host.back_up(skip_corrupt=True), on=host.disk, quick=4):
        if failure.error:  # some steps are only attempts, such as a change of the owner
            assert isinstance(failure.error, ServiceError)
            assert failure.error.where.startswith(str(host.store))
            assert failure.error.codes == (node_backup.STORAGE,)
        assert host.list_whole_backups()
        assert ".failed" not in host.list_notes()
        assert not (host.files.db / "last-verification").exists()
        host.back_up()
        host.assert_finished()


def test_a_bad_sector_of_the_backup_disk_is_not_blamed_on_the_node(disks: Disks, host: Host) -> None:
    host.add_older_backup()
    (older,) = host.list_whole_backups()
    for failure in disks.inject(Fault.UNREADABLE, lambda: host.back_up(skip_corrupt=True), on=host.disk, quick=4):
        if failure.error:
            assert not failure.operation.path.is_relative_to(older)
            assert str(host.store) in describe_error(failure.error)
        else:
            assert Path(failure.result["directory"]) in host.list_whole_backups()
        assert not (host.files.db / "last-verification").exists()
        host.back_up()
        host.assert_finished()


def test_a_backup_whose_list_is_unreadable_is_reported_and_kept(disks: Disks, host: Host) -> None:
    host.add_older_backup()
    (older,) = host.list_whole_backups()
    failure = next(disks.inject(Fault.UNREADABLE, host.back_up, on=older / "backup.json"))
    assert failure.result["warnings"][0].startswith(f"{older} is not listed, restored or removed")
    assert len(host.list_whole_backups()) == 2


@pytest.mark.parametrize("fault", [Fault.FULL, Fault.UNWRITABLE])
def test_a_data_disk_that_cannot_write_only_causes_a_warning(disks: Disks, host: Host, fault: Fault) -> None:
    host.add_older_backup()
    for failure in disks.inject(fault, host.back_up, on=host.files.db, quick=2):
        assert not failure.error
        assert failure.result["warnings"][0].startswith(str(host.files.db))
        assert host.list_whole_backups() == [Path(failure.result["directory"])]


@pytest.mark.parametrize("has_older", [False, True])
def test_a_bad_sector_of_the_node_names_the_file_for_the_next_node(disks: Disks, host: Host, has_older: bool) -> None:
    if has_older:
        host.add_older_backup()
    for failure in disks.inject(Fault.UNREADABLE, lambda: host.back_up(skip_corrupt=True), on=host.files.db, quick=8):
        assert not failure.error
        if "corrupt_file" in failure.result:
            assert failure.result["corrupt_file"] == str(failure.operation.path)
            assert len(host.list_whole_backups()) == has_older
        else:  # the file was not needed any more
            assert host.list_whole_backups() == [Path(failure.result["directory"])]
        assert ".failed" not in host.list_notes()


def test_the_last_node_is_backed_up_without_its_unreadable_index(disks: Disks, host: Host) -> None:
    for failure in disks.inject(Fault.UNREADABLE, host.back_up, on=host.files.index):
        assert f"corrupt in index/{failure.operation.path.name}" in describe_error(failure.error)
        (made,) = host.store.glob("[!.]*")
        assert read_content(made / "db", made / "index") == host.contents[0]._replace(indexed=[])


def test_the_replacement_of_a_corrupt_backup_can_be_repeated(disks: Disks, host: Host, tmp_path: Path) -> None:
    own, backups = Path(host.back_up()["directory"]), store.Store(str(host.disk), "orders")
    away = shutil.copytree(own, tmp_path / own.name)
    (own / "db/chunk-000000.000000").unlink()

    def receive() -> None:
        if not download.has_intact_log(backups, own.name):
            download.receive(backups, own.name, f'cp -a {away}/. "$BACKUP"')

    for crash in disks.cut_power(receive):
        if not crash.is_done:
            receive()
        assert host.list_whole_backups() == [own]
