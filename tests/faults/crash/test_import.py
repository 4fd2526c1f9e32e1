# SPDX-License-Identifier: GPL-3.0-or-later
"""Power cuts and disk faults in the import of a copy."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.importing.imported_backup import Imported
from tests.doubles.imports import import_copy
from tests.doubles.node_files import NodeFiles, read_content
from tests.faults.crash.disks import Disks, Fault
from tests.faults.simulation import reader


class Host:
    """A host with a copy on one disk, and the backups on another."""

    def __init__(self, disks: Disks) -> None:
        self.copy, self.disk = disks.add("copy"), disks.add("backups")
        self._content = NodeFiles(self.copy).write(3)
        self._records = reader.read_database(str(self.copy)).records

    def run(self) -> Imported:
        return import_copy(self.copy, self.disk)

    def list_whole_backups(self) -> list[Path]:
        """List what looks like a backup. Each must have the log of the copy, which must be unchanged."""
        assert read_content(self.copy) == self._content
        found = sorted(self.disk.glob("orders/[!.]*"))
        for path in found:
            assert reader.read_database(str(path / "db"), str(path / "index")).records == self._records
            assert node_copy.require_sound(backup_manifest.load(path)) == []
        return found

    def finish(self) -> None:
        self.run()
        assert len(self.list_whole_backups()) == 1


@pytest.mark.parametrize("replaces_failed", [False, True])
def test_a_power_cut_leaves_a_whole_backup_or_none(disks: Disks, replaces_failed: bool) -> None:
    host = Host(disks)
    if replaces_failed:
        name = host.run().backup
        store.Store(str(host.disk), "orders").note_failure(name)
    for crash in disks.cut_power(host.run, quick=60 if replaces_failed else None):
        assert len(host.list_whole_backups()) >= crash.is_done
        if crash.is_done:
            assert not host.run().is_changed
        elif disks.is_full or disks.crash_states % 8 == 0:
            host.finish()
            assert not list(host.disk.glob("orders/.unfinished-*"))


@pytest.mark.parametrize("fault", [Fault.FULL, Fault.UNWRITABLE])
def test_a_failing_backup_disk_is_named(disks: Disks, fault: Fault) -> None:
    host = Host(disks)
    for failure in disks.inject(fault, host.run, on=host.disk, quick=6):
        if failure.error:
            assert isinstance(failure.error, ServiceError)
            assert failure.error.where.startswith(str(host.disk))
        assert host.list_whole_backups() or failure.error
        host.finish()


def test_a_bad_sector_of_the_copy_never_shortens_the_backup(disks: Disks) -> None:
    host = Host(disks)
    for failure in disks.inject(Fault.UNREADABLE, host.run, on=host.copy):
        if failure.error:
            assert isinstance(failure.error, ServiceError)
            assert failure.error.where.startswith(str(host.copy))
        assert len(host.list_whole_backups()) == (not failure.error)
