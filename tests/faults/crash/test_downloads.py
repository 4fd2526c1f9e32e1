# SPDX-License-Identifier: GPL-3.0-or-later
"""Power cuts, disk faults and outages in a restore from the repository, on a host that has replaced a lost one."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting import export
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import node_restore
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored.stored_task import Access
from tests.doubles.node_files import NodeFiles, describe_error, read_content
from tests.faults.crash.disks import Disks, Fault
from tests.faults.crash.test_repository import WRITE_FAULTS, Site, new_site  # noqa: F401  # the last is a fixture
from tests.faults.crash.test_restore import RestoredNode


class NewHost(RestoredNode):
    """Has the database of a new cluster, and gets the latest log of the repository."""

    def __init__(self, site: Site) -> None:
        self.site, disks = site, site.disks
        asked = stored_task.Access("orders", str(site.settings), "orders")
        self.backup_name = stored_task.list_stored(asked)["latest"]
        self._packed = stored_task.describe_stored(asked, self.backup_name)["blueprint"]
        self.db, self.index, self.backups = (disks.add(name) for name in ("new-data", "new-index", "backups"))
        self.config = site.settings.with_name("node.yaml")
        self.old = NodeFiles(self.db, self.index).write(1)
        self.new = site.contents[-1]._replace(indexed=site.contents[0].indexed)  # segments have no index
        self.mark_as_original()

    def restore(self) -> None:
        if self._needs_files():
            self._stage(self._packed, repository=str(self.site.settings))
        self._finish()

    def restore_in_the_place_of_the_old_data(self) -> None:
        if self._needs_files():
            self._stage(self._packed, repository=str(self.site.settings), only_kept=True)
            self._stage(self._packed, repository=str(self.site.settings), discard=True)
        self._finish()

    def receive(self) -> None:
        """Download the log as an ordinary backup, as a clone does."""
        if not self.list_received():
            stored_task.receive(store.Store(str(self.backups), "orders"), self.backup_name, str(self.site.settings), "")

    def list_received(self) -> list[Path]:
        """List the backups that have their names, each of which must be whole."""
        found = list(self.backups.glob("orders/2*"))
        for path in found:
            assert read_content(path / "db", path / "index") == self.new
            assert (path / "backup.json").read_text().strip().endswith("}")
        return found


@pytest.fixture(params=["backup", "segments"])
def host(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> NewHost:
    monkeypatch.setattr(node_restore, "require_stopped", lambda *_any: None)  # which asks the other nodes
    site: Site = request.getfixturevalue("new_site")
    site.set_up()
    site.back_up()
    if request.param == "segments":
        site.write()
        site.upload_log()
    return NewHost(site)


@pytest.mark.parametrize("way", ["restore", "restore_in_the_place_of_the_old_data"])
def test_a_power_cut_leaves_old_or_new_data(disks: Disks, host: NewHost, way: str) -> None:
    act = getattr(host, way)
    for crash in disks.cut_power(act, quick=12):
        host.check_unmixed()
        if not crash.is_done:
            act()
        host.check_finished(way)


def test_a_downloaded_backup_is_whole_or_absent(disks: Disks, host: NewHost) -> None:
    for crash in disks.cut_power(host.receive, quick=6):
        if not crash.is_done:
            host.receive()
        assert host.list_received()


@pytest.mark.parametrize("fault", WRITE_FAULTS)
@pytest.mark.parametrize("disk", ["new-data", "new-index"])
def test_a_disk_that_cannot_write_is_not_taken_for_a_corrupt_backup(
    disks: Disks, host: NewHost, fault: Fault, disk: str
) -> None:
    for failure in disks.inject(fault, host.restore, on=disks.root / disk, quick=4):
        assert describe_error(failure.error).startswith(str(disks.root / disk))
        host.check_unmixed()
        host.restore()
        host.check_finished("restore")


@pytest.mark.parametrize("way", ["restore", "restore_in_the_place_of_the_old_data"])
def test_a_restore_resumes_after_each_outage(host: NewHost, way: str) -> None:
    act: t.Callable[[], None] = getattr(host, way)
    for requests in range(100):
        host.site.requests_left = requests
        with contextlib.suppress(StorageError):  # any other error would blame the backup
            act()
            break
        host.check_unmixed()
    assert host.site.has_failed
    host.check_finished(way)


def test_an_export_is_whole_or_closed_to_servers(disks: Disks, host: NewHost) -> None:
    copy = host.backups / "copy"
    query, access = LogQuery("orders", str(host.backups), backup="latest"), Access("orders", str(host.site.settings))
    for crash in disks.cut_power(lambda: export.run(query, access, str(copy), check=False), quick=8):
        if (copy / "truncate.chk").is_dir() or not list(copy.glob("*")):
            assert not crash.is_done
            export.run(query, access, str(copy), check=False)
        if not (crash.is_done or (copy / "truncate.chk").exists()):
            (copy / "truncate.chk").write_bytes(b"\xff" * 8)  # as the server does at its start
        assert read_content(copy, copy / "index") == host.new
