# SPDX-License-Identifier: GPL-3.0-or-later
"""Power cuts and disk faults at each file operation of a repair. The peer is an intact copy on a healthy disk."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification, structure
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair import examination, task
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair.planner import Request, plan_repair
from tests.doubles import corruption
from tests.doubles.node_files import NodeFiles
from tests.faults.crash.disks import Disks, Fault

CHUNK = "chunk-000001.000000"
KINDS = ("replace", "cut")


@pytest.fixture(autouse=True)
def _without_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(structure, "_PAUSE_S", 0)


def read_files(db: Path) -> dict[str, bytes]:
    """Read what a server would open."""
    paths = [*db.glob("chunk-*"), *db.glob("*.chk"), *db.glob("index/indexmap"), *db.glob("index/????????-*-*-*")]
    return {str(path.relative_to(db)): path.read_bytes() for path in paths}


class Repair:
    """A node with a corrupt chunk and table (``replace``), or with a torn last event that is indexed (``cut``)."""

    def __init__(self, disks: Disks, tmp_path: Path, kind: str) -> None:
        self.db, self._peer, self._config = disks.add("data"), tmp_path / "peer", str(tmp_path / "db.yaml")
        NodeFiles(self.db).write(6)
        shutil.copytree(self.db, self._peer)
        if kind == "replace":
            corruption.flip(self.db / CHUNK, 1000)
            corruption.flip(corruption.find_table(self.db), 130)
        else:
            corruption.tear(self.db)
        self._kind, self._old, self._intact = kind, read_files(self.db), read_files(self._peer)

    def run(self) -> None:
        """Do the steps of the playbook."""
        node = task.CorruptNode("own", "db", self._config, "", str(self.db), "index", has_archive=False)
        own = node.examine(is_urgent=False, check=False).own
        assert own
        peer = examination.describe("peer", "db", {"db": self._peer, "index": self._peer / "index"})
        plan = plan_repair(own, [examination.offer_node(peer, own, compares=False)], Request("a", leaders=[peer.label]))
        if not plan.steps:
            return
        tag, staging = node.begin(plan, check=False)
        for transfer in plan.transfers:  # without a sync, which is the repair's job
            part, name = transfer.key
            self._receive(Path(staging[part], name), Path(transfer.path).read_bytes())
        node.verify_staged(plan, tag, check=False)
        node.apply(plan, tag=tag, hold_owner="", check=False)

    def _receive(self, path: Path, content: bytes) -> None:
        try:
            path.write_bytes(content)
        except OSError as error:  # as the transfer reports it
            raise ServiceError(str(error.strerror), where=str(path)) from None

    def check(self, *, is_done: bool) -> None:
        """A node with writer.chk can start, so it must have the old files or the new ones. No old file is lost."""
        files = read_files(self.db)
        self.check_originals()
        if "writer.chk" in files and (is_done or files != self._old):
            self._check_repaired(files)
        assert "writer.chk" in files or not is_done

    def check_originals(self) -> None:
        assert {path.read_bytes() for path in self.db.rglob("*") if path.is_file()} >= set(self._old.values())

    def check_log(self) -> None:
        """The log must be a beginning of the peer's, from which the node replicates the rest."""
        end = corruption.read_position(self.db / "writer.chk")
        for number in range(-(-end // 4096)):
            name, length = f"chunk-{number:06}.000000", 128 + end % 4096 if number == end // 4096 else None
            assert (self.db / name).read_bytes()[:length] == self._intact[name][:length]

    def _check_repaired(self, files: dict[str, bytes]) -> None:
        assert last_verification.read_faults(self.db) == {}
        if self._kind == "replace":
            assert files == self._intact
            return
        active, end = corruption.find_active(self._peer).name, corruption.read_position(self.db / "writer.chk")
        lost = corruption.read_position(self._peer / "writer.chk") - end
        assert 1500 < lost < 2 * 1500, "one event"
        assert files["chaser.chk"] == files["writer.chk"]
        for name in filter(lambda name: name.startswith("chunk-"), self._intact):
            length = 128 + end % 4096 if name == active else None
            assert files[name] == self._intact[name][:length].ljust(len(self._intact[name]), b"\0")
        if "index/indexmap" in files:
            assert int(files["index/indexmap"].split()[2].partition(b"/")[0]) < end
            table = files[f"index/{corruption.find_table(self.db).name}"]
            assert len(table) == 128 + 5 * 24 + 16

    def finish(self) -> None:
        self.run()
        self.check(is_done=True)


@pytest.mark.parametrize("kind", KINDS)
def test_a_power_cut_leaves_the_old_files_or_the_new_ones(disks: Disks, tmp_path: Path, kind: str) -> None:
    repair = Repair(disks, tmp_path, kind)
    for crash in disks.cut_power(repair.run):
        repair.check(is_done=crash.is_done)
        if disks.is_full or disks.crash_states % 4 == 0:
            repair.finish()


@pytest.mark.parametrize("fault", [Fault.FULL, Fault.UNWRITABLE])
@pytest.mark.parametrize("kind", KINDS)
def test_a_failed_write_names_the_disk_of_the_node(disks: Disks, tmp_path: Path, kind: str, fault: Fault) -> None:
    repair = Repair(disks, tmp_path, kind)
    for failure in disks.inject(fault, repair.run, on=repair.db, quick=25):
        if failure.error:
            assert isinstance(failure.error, ServiceError)
            assert failure.error.where.startswith(str(repair.db))
        repair.check(is_done=not failure.error)
        if disks.is_full or disks.faults % 6 == 0:
            repair.finish()


@pytest.mark.parametrize("kind", KINDS)
def test_a_failed_read_loses_no_file_and_the_next_run_repairs(disks: Disks, tmp_path: Path, kind: str) -> None:
    repair = Repair(disks, tmp_path, kind)
    for failure in disks.inject(Fault.UNREADABLE, repair.run, on=repair.db, quick=15):
        assert failure.error is None or isinstance(failure.error, ServiceError)
        repair.run()
        repair.check_originals()
        repair.check_log()
