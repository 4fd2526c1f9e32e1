# SPDX-License-Identifier: GPL-3.0-or-later
"""Power cuts and disk faults while a node of the old site is set aside and gets the part that both sites have."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import logs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.candidates import describe_kept
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles.node_files import NodeFiles, describe_error, read_content
from tests.faults.crash.disks import Disks, Fault

HISTORY = "promotion-1@20261218T140500Z"


class ReturningNode:
    """A held node with an event that the new site lacks."""

    def __init__(self, disks: Disks, elsewhere: Path) -> None:
        self.db, self._config = disks.add("data"), str(disks.add("etc") / "node.yaml")
        files = NodeFiles(self.db)
        self._shared = files.write(3)
        leader = files.writer.fork(elsewhere / "leader")
        leader.elect()
        self._kept = describe_kept(Log(leader.close()), leader.position)
        self._old = files.write(1)
        history_marker.note_directory(self._config, str(self.db))
        holds.acquire(self._config, "promote", "me")
        self._node = logs.HeldNode(self._config, str(self.db), None, "me")

    def put_aside(self) -> bool:
        return logs.put_aside(self._node, HISTORY)

    def rewind(self) -> str | None:
        return logs.rewind(self._node, self._kept, HISTORY, "26.1.0")

    def fail_back(self) -> str | None:
        """Do the steps of the playbook, which skips a node that has a log of the new history; return its warning."""
        seen = logs.survey(self._config, str(self.db))
        if seen["end"] and seen["history"] == HISTORY:
            return None
        self.put_aside()
        return self.rewind()

    def check_unmixed(self) -> None:
        if (self.db / "writer.chk").exists():
            assert read_content(self.db) in (self._old, self._shared, self._shared._replace(indexed=[]))

    def check_old_site_is_kept(self) -> Path:
        aside = min(self.db.glob("before-restore-*/writer.chk")).parent
        assert read_content(aside, self.db / "index" / aside.name) == self._old
        return aside

    def check_finished(self) -> None:
        self.check_old_site_is_kept()
        assert read_content(self.db) == self._shared
        record = history_marker.read(self._config, str(self.db))
        assert (record.history, record.is_vouched_for) == (HISTORY, True)


@pytest.fixture
def node(disks: Disks, tmp_path: Path) -> ReturningNode:
    return ReturningNode(disks, tmp_path)


def test_a_power_cut_loses_no_event_of_the_old_site(disks: Disks, node: ReturningNode) -> None:
    for crash in disks.cut_power(node.fail_back):
        node.check_unmixed()
        if crash.is_done:
            node.check_finished()
            assert not list(node.db.rglob(".restore-*"))
        elif disks.is_full or disks.crash_states % 8 == 0:
            node.fail_back()
            node.check_finished()


@pytest.mark.parametrize("fault", [Fault.FULL, Fault.UNWRITABLE])
def test_a_disk_that_cannot_write_is_named(disks: Disks, node: ReturningNode, fault: Fault) -> None:
    for failure in disks.inject(fault, node.fail_back, on=node.db, quick=4):
        for text in [describe_error(failure.error)] if failure.error else filter(None, [failure.result]):
            assert str(node.db) in text
            assert "corrupt" not in text
        node.check_unmixed()
        node.fail_back()
        node.check_finished()


def test_with_a_bad_sector_in_the_old_data_the_node_still_returns(disks: Disks, node: ReturningNode) -> None:
    node.put_aside()
    aside = node.check_old_site_is_kept()
    for failure in disks.inject(Fault.UNREADABLE, node.rewind, on=aside, quick=4):
        assert not failure.error
        assert (node.db / "writer.chk").exists() == (failure.result is None)
        node.check_unmixed()
        node.check_old_site_is_kept()


def test_unreadable_old_data_are_set_aside(disks: Disks, node: ReturningNode) -> None:
    for failure in disks.inject(Fault.UNREADABLE, node.put_aside, on=node.db):
        assert not failure.error
        node.check_old_site_is_kept()
