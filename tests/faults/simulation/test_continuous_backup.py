# SPDX-License-Identifier: GPL-3.0-or-later
"""Continuous backup through seeded histories. After each upload, a log rebuilt from the repository must be exact."""

from __future__ import annotations

import collections
import os
import shutil
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker, lineage
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import rebuild, segments
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.storage import Listing
from tests.doubles.memory_storage import MemoryRclone
from tests.faults.simulation import activity, formats, reader
from tests.faults.simulation.ledger import State
from tests.faults.simulation.node import RECENT, Node
from tests.faults.simulation.world import Layout, World

STEPS = 40


class Saved(t.NamedTuple):
    """The copy of a node's directory, and the state of the cluster at that time."""

    path: Path
    state: State


class Storage(MemoryRclone):
    """Stands in for the repository and for rclone. In an outage, an upload leaves a part of its file."""

    def __init__(self) -> None:
        super().__init__({}, lambda _kind, _path: None)
        self.backups: list[Manifest] = []
        self.is_down, self.rclone = False, self

    def _require_up(self) -> None:
        if self.is_down:
            raise StorageError("the storage is down", codes=["backup-storage"])

    def list_names(self) -> list[str]:
        self._require_up()
        return [each.backup.name for each in self.backups]

    def list_backups(self, _names: object) -> Listing:
        return Listing(self.backups, [])

    def read_manifests(self, _names: object) -> list[Manifest]:
        return self.backups

    def list_copies(self) -> dict[str, object]:
        return {}

    def send(self, path: str, content: bytes) -> None:
        self.files[path] = content[:-7] if self.is_down else content
        self._require_up()

    def close(self) -> None:
        pass


class Run:
    def __init__(self, world: World, storage: Storage) -> None:
        self.world, self.storage, self.cluster = world, storage, world.cluster
        self.saved: list[Saved] = []
        self.wants_backup = False
        self.uploaders = {node.host: self._make_uploader(node) for node in self.cluster.nodes}

    def _make_uploader(self, node: Node) -> continuous.Uploader:
        def ask() -> continuous.Role | None:
            if not node.runs:
                return None
            last = self.cluster.ledger.current.records[-1].position if self.cluster.size > 1 else None
            return continuous.Role(node is self.cluster.leader, continuous.Term("", str(node.data.epochs[-1:])), last)

        repository = t.cast("t.Any", self.storage)
        return continuous.Uploader(Path(node.db), ask, lambda: repository, lambda: vars(self).update(wants_backup=True))

    def save(self) -> Saved:
        assert self.cluster.leader
        path = Path(tempfile.mkdtemp(dir=self.world.machines.root), "db")
        shutil.copytree(self.cluster.leader.db, path)
        self.saved.append(Saved(path, self.cluster.ledger.current))
        return self.saved[-1]

    def back_up(self) -> None:
        path = self.save().path
        log = Log(path)
        name = str(len(self.storage.backups))
        backup = Backup("orders", name, "", "", log.end, path=path, database=log.epochs[0].id)
        self.storage.backups.append(Manifest(backup, {}, log.epochs[-1].id))

    def restore(self) -> None:
        """Go back to an earlier state, as a restore or a promotion does. Epoch numbers are then used again."""
        saved = self.world.rng.choice(self.saved)
        self.world.machines.now += 10
        history = lineage.name_promotion(0, formats.convert_to_ticks(self.world.machines.now), [])
        for node in self.cluster.nodes:
            self.cluster.stop(node)
            shutil.rmtree(node.db)
            shutil.copytree(saved.path, node.db)
            history_marker.record("", node.db, history_marker.make_mark(history, RECENT.version))
            node.start()
        self.cluster.ledger.add(self.world.machines.now, saved.state)
        self.cluster.settle()
        self.world.count("restore")

    def upload_beside_doomed_write(self) -> None:
        """Let the leader upload while it has a write that no follower gets, and then lose it."""
        leader = self.cluster.leader
        if leader and len(self.cluster.voters) > self.cluster.quorum:
            self.cluster.write_unacknowledged([leader])
            self.upload()
            self.cluster.stop(leader)
            self.cluster.settle()
            self.world.count("doomed write")

    def scavenge_slowly(self) -> None:
        """Upload between the point and the scavenge, as the service does when it sees the new chunk."""
        self.cluster.write_scavenge_point()
        self.cluster.replicate()
        self.upload()
        for node in self.cluster.current:
            self.world.count("record scavenged", node.scavenge(node.data.end))

    def lose_segment(self) -> None:
        if self.storage.files:
            del self.storage.files[self.world.rng.choice(sorted(self.storage.files))]
            self.world.machines.now += int(continuous.REVIEW_S) + 1

    def upload(self) -> None:
        assert self.cluster.leader
        outcomes = {host: uploader.run_round() for host, uploader in self.uploaders.items()}
        outcome = outcomes[self.cluster.leader.host]
        assert outcome
        assert not any(b"astray" in content for content in self.storage.files.values())
        if not outcome.code:
            self.check_rebuilt_log()
        elif not self.storage.is_down:
            assert "backup job" in outcome.text
            self.world.count("gap")

    def check_rebuilt_log(self) -> None:
        listed = segments.list_segments(t.cast("t.Any", self.storage))
        chains = [
            (each, segments.find_chain(each.backup.position, each.epoch_id, listed)) for each in self.storage.backups
        ]
        complete = [(each.backup, chain) for each, chain in chains if chain and chain.is_complete]
        newest = self.storage.backups[-1].backup
        if self.cluster.ledger.current.records[-1].position < newest.position and self._is_current(newest):
            return  # the backup alone has everything
        assert complete, "no backup can be continued"
        for backup, chain in (complete[0], complete[-1]):
            with tempfile.TemporaryDirectory(dir=self.world.machines.root) as scratch:
                self._compare(_rebuild(Path(scratch), backup, chain, self.storage.files), backup.position)
        self.world.count("log compared")

    def _is_current(self, backup: Backup) -> bool:
        return any(each.path == backup.path and each.state is self.cluster.ledger.current for each in self.saved)

    def _compare(self, rebuilt: reader.Database, start: int) -> None:
        wanted: list[reader.Record] = []
        state: State | None = self.cluster.ledger.current
        while state:
            wanted[:0], state = state.records, state.parent
        found = [record.raw for record in rebuilt.records if record.position >= start]
        assert found == [record.raw for record in wanted if record.position >= start]


def _rebuild(scratch: Path, backup: Backup, chain: segments.Chain, files: t.Mapping[str, bytes]) -> reader.Database:
    db, position = scratch / "db", backup.position
    shutil.copytree(backup.path, db, ignore=shutil.ignore_patterns("index"))
    for segment in chain.segments:
        (scratch / "segment").write_bytes(files[segment.path])
        position = rebuild.append(db, position, scratch / "segment", segment.end)
    for name, value in {"writer": position, "chaser": position, "epoch": -1}.items():
        (db / f"{name}.chk").write_bytes(value.to_bytes(8, "little", signed=True))
    return reader.read_database(str(db))


def run_history(root: Path, seed: int, storage: Storage) -> collections.Counter[str]:
    world = World(str(root), Layout(1 if seed % 4 == 0 else 3, 0, RECENT))
    world.rng.seed(seed)
    run = Run(world, storage)
    steps: list[t.Callable[[], object]] = [
        *[lambda: activity.write(world)] * 5,
        *[lambda: activity.elect(world)] * 2,
        lambda: activity.delete(world),
        lambda: activity.crash(world),
        lambda: activity.scavenge(world),
        world.start_all,
        run.save,
        run.restore,
        run.upload_beside_doomed_write,
        run.scavenge_slowly,
        run.lose_segment,
    ]
    with world.machines.install():
        for node in world.cluster.nodes:
            node.start()
        world.cluster.settle()
        activity.write(world)
        run.back_up()
        for _step in range(STEPS):
            storage.is_down = world.chance(0.15)
            world.count("outage", storage.is_down)
            world.rng.choice(steps)()
            if world.chance(0.8):
                run.upload()
            if run.wants_backup:
                run.wants_backup = False
                run.back_up()
                world.machines.now += int(continuous.REVIEW_S) + 1
        storage.is_down = False
        run.back_up()
        activity.write(world)
        world.machines.now += int(continuous.REVIEW_S) + 1
        run.upload()
        run.check_rebuilt_log()
        uploaded = dict(storage.files)
        world.machines.now += int(continuous.REVIEW_S) + 1
        run.upload()
        assert storage.files == uploaded, "an idle log was uploaded"
    return world.effects


def test_rebuilt_logs_have_exactly_what_was_committed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    effects: collections.Counter[str] = collections.Counter()
    monkeypatch.setattr(continuous, "Sender", lambda storage: storage)
    for seed in range(int(os.environ.get("CONTINUOUS_HISTORIES", "4"))):
        print("seed", seed)
        (tmp_path / str(seed)).mkdir()
        effects += run_history(tmp_path / str(seed), seed, Storage())
        shutil.rmtree(tmp_path / str(seed))
    print(effects)
    for effect in ("log compared", "restore", "doomed write", "outage", "gap", "record scavenged", "election"):
        assert effects[effect], effect
