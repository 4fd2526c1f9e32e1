# SPDX-License-Identifier: GPL-3.0-or-later
"""An owner restarts, scavenges, upgrades and rolls back a node without warning, also in the middle of a backup.

Whenever the product says that the repository is current, its latest log must be the node's. OWNER_HISTORIES sets the
number of seeds.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker, move_aside, unmanaged
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    node_upload,
    shipper,
    standing,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from tests.doubles.shared_repository import Bucket, Site, bucket
from tests.faults.simulation import activity, reader
from tests.faults.simulation.ledger import State
from tests.faults.simulation.node import RECENT
from tests.faults.simulation.world import Layout, World

__all__ = ["bucket"]
POINTS = b"$scavengePoints"  # one can follow a backup's last look, if its scavenge finds nothing to remove


class Owner:
    """Runs one node. The product's jobs run beside it."""

    def __init__(self, world: World, bucket: Bucket) -> None:
        self.world, self.bucket, self.cluster, self.node = world, bucket, world.cluster, world.cluster.nodes[0]
        self.db, self.patch, self.copies = Path(self.node.db), 0, list[tuple[Path, State]]()
        self._start()
        self.write()
        self.save()
        self.attach()

    def attach(self) -> None:
        """Install the jobs, as on a new host."""
        shutil.rmtree(state_files.UNMANAGED_NOTES, ignore_errors=True)
        unmanaged.register(self.db)
        self.uploader = continuous.Uploader(self.db, lambda: self.role, self.bucket.open, lambda: None)

    def _start(self) -> None:
        self.world.machines.now += 3
        self.node.start()
        self.cluster.settle()
        term = continuous.Term(str(self.node.starts), Log(self.db).epochs[-1].id)
        self.role = continuous.Role(True, term, None, f"26.1.{self.patch}")

    def write(self) -> None:
        activity.write(self.world)
        activity.delete(self.world)

    def restart(self) -> None:
        self.cluster.stop(self.node)
        self._start()

    def upgrade(self) -> None:
        self.patch += 1
        self.restart()

    def scavenge(self) -> None:
        self.cluster.write_scavenge_point()
        self.cluster.replicate()
        self.node.scavenge(self.node.data.end)

    def save(self) -> None:
        self.copies.append((shutil.copytree(self.db, self.bucket.make_directory() / "db"), self.cluster.ledger.current))

    def roll_back(self) -> None:
        """Put back a copy: as new files, or by overwriting those of the same names."""
        (path, state), overwrites = self.world.rng.choice(self.copies), self.world.chance(0.5)
        self.cluster.stop(self.node)
        for file in filter(Path.is_file, list(self.db.rglob("*"))):
            if not (overwrites and (path / file.relative_to(self.db)).exists()):
                file.unlink()
        shutil.copytree(path, self.db, dirs_exist_ok=True)
        self.cluster.ledger.add(self.world.machines.now, state)
        self._start()
        self.write()

    def back_up(self, disturb: t.Callable[[], None] = lambda: None) -> None:
        """Upload a backup, and call ``disturb`` after one of its files."""
        stops, machine = mock.MagicMock(warnings=[]), mock.Mock(**{"overlaps.return_value": False})
        stops.target.return_value.name, stops.version = "es1/database", lambda *_args: self.role.version
        machine.find_activity.return_value = node_backup.Activity(is_open=True, is_scavenging=False)
        source = node_backup.Source(
            move_aside.locate_data_directories(self.node.db, "index"), mock.Mock(), stops, machine
        )
        add, waiting = upload.Upload.add, [disturb, *[lambda: None] * self.world.rng.randrange(8)]

        def add_and_disturb(*args: t.Any, **options: t.Any) -> upload.Content:
            content = add(*args, **options)
            if waiting:
                waiting.pop()()
            return content

        self.world.machines.now += 2
        params = {"name": "es1/database", "cluster": {"name": "orders"}, "event": ""}
        with mock.patch.object(upload.Upload, "add", add_and_disturb):
            made = node_upload.back_up_directly(self.bucket.open(), params, source, check=False)
        assert made["warnings"] == []
        self.compare(made["uploaded"])
        assert self.bucket.open().list_backups().backups[-1].backup.version == self.role.version
        self.check_latest()

    def disturb_backup(self) -> None:
        try:
            self.back_up(self.world.rng.choice([self.upgrade, self.scavenge, self.roll_back]))
        except ServiceError as error:
            if "overwritten during the upload" not in error.problem:
                raise
            self.back_up()

    def upload(self) -> str:
        """Let the continuous backup do a round, and return its code."""
        outcome = self.uploader.run_round() or self.uploader.run_round()
        assert outcome
        assert outcome.code in ("", standing.NEEDED), outcome
        if outcome.code:
            self.back_up()
            self.uploader.close()
        else:
            self.check_latest()
        return outcome.code

    def check_latest(self) -> None:
        found = self.bucket.ask("list_stored")
        assert (found["error"], found["doubt"]) == (None, None)
        self.compare(found["latest"])

    def compare(self, name: str) -> None:
        """Check that a stored log has all records of the node, and otherwise only those that were scavenged."""
        backups = store.Store(str(self.bucket.make_directory()), "orders")
        stored_task.receive(backups, name, self.bucket.settings, "")
        with contextlib.suppress(FileNotFoundError):
            (backups.path / name / "index").rename(backups.path / name / "db/index")
        found = {record.raw for record in reader.read_database(str(backups.path / name / "db")).records}
        written, state = set[bytes](), t.cast("State | None", self.cluster.ledger.current)
        while state:
            written, state = written | {record.raw for record in state.records}, state.parent
        assert {record.raw for record in self.node.data.records if record.stream != POINTS} <= found <= written
        shutil.rmtree(backups.path)


@pytest.fixture
def owner(bucket: Bucket, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Owner]:
    world = World(str(bucket.make_directory()), Layout(1, 0, RECENT))
    world.rng.seed(0)
    monkeypatch.setattr(state_files, "UNMANAGED_NOTES", tmp_path / "notes")
    monkeypatch.setattr(unmanaged, "find_writer", lambda _db: unmanaged.Writer(1, world.cluster.nodes[0].starts))
    with world.machines.install():
        found = Owner(world, bucket)
        found.back_up()
        yield found


@pytest.mark.parametrize("seed", sorted({21, *range(int(os.environ.get("OWNER_HISTORIES", "2")))}))
def test_the_latest_log_is_the_nodes(owner: Owner, seed: int) -> None:
    owner.world.rng.seed(seed)
    rare = [owner.restart, owner.upgrade, owner.save, owner.roll_back, owner.attach]
    for _step in range(25):
        step = owner.world.rng.choice([*[owner.write, owner.scavenge, owner.disturb_backup] * 2, *rare])
        print(step.__name__)
        step()
        if owner.world.chance(0.7):
            print("upload", owner.upload())
    assert [name for name in os.listdir(owner.db) if not name.startswith("chunk-") and not name.endswith(".chk")] == [
        "index"
    ]


def test_a_scavenge_between_two_rounds_leaves_no_gap(owner: Owner) -> None:
    for _round in range(8):
        owner.write()
        assert owner.upload() == ""
        owner.scavenge()
        assert owner.upload() == ""
    assert len(unmanaged.Run.read(owner.db).rewritten) > 1


def test_a_restart_needs_no_reading_of_the_repository(owner: Owner) -> None:
    owner.upload()
    owner.restart()
    with mock.patch.object(shipper, "list_holdings", side_effect=AssertionError):
        owner.uploader.run_round()
    owner.check_latest()


def test_a_rollback_outranks_higher_epoch_numbers_also_after_a_take_over(owner: Owner) -> None:
    for _restart in range(3):
        owner.restart()
        owner.write()
    assert owner.upload() == ""
    owner.roll_back()
    assert owner.upload() == ""
    mark = history_marker.read_mark(owner.node.db)
    assert mark
    moved = shutil.copytree(owner.db, owner.bucket.folder / "moved")
    assert history_marker.recall_unmanaged(str(moved)).name == mark.history
    assert history_marker.recall_unmanaged(str(owner.bucket.deploy("other").db)).name == "original"
    history_marker.record(owner.node.config, owner.node.db, mark)
    assert " rollback@" in (owner.db / "log-history").read_text()
    assert (owner.db / "last-backup").exists()
    assert not unmanaged.is_unmanaged(owner.db)
    owner.restart()
    owner.write()
    assert owner.upload() == ""


@pytest.mark.parametrize(
    ("change", "text"),
    [
        ({"term": continuous.Term("new", "another epoch")}, "is not the log of the node that answers"),
        ({"is_leader": False, "last_commit": 0}, "part of a cluster"),
    ],
)
def test_a_node_with_another_volume_or_in_a_cluster_is_not_called_safe(owner: Owner, change: t.Any, text: str) -> None:
    owner.upload()
    owner.role = owner.role._replace(**change)
    outcome = owner.uploader.run_round() or owner.uploader.run_round()
    assert outcome
    assert outcome.code
    assert text in outcome.text


def test_a_test_copy_does_not_become_latest_beside_an_idle_original(
    bucket: Bucket, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def upload(site: Site) -> None:
        unmanaged.register(site.db)
        role = continuous.Role(True, continuous.Term("", Log(site.db).epochs[-1].id), None, "26.1.0")
        continuous.Uploader(site.db, lambda: role, bucket.open, lambda: None).run_round()

    monkeypatch.setattr(state_files, "UNMANAGED_NOTES", tmp_path / "notes")
    (original := bucket.deploy("es1")).write("a")
    original.back_up()
    upload(original)
    (copy := original.copy("test")).write("test")
    upload(copy)
    assert bucket.restore_latest() == ["a", "test"]  # as after the loss of the original
    upload(original)
    assert bucket.ask("list_stored")["doubt"]["code"] == "backup-contested"
