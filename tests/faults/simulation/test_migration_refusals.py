# SPDX-License-Identifier: GPL-3.0-or-later
"""The refusals of a migration that no ordinary run reaches: bad answers, damaged logs, and steps out of order."""

from __future__ import annotations

import contextlib
import itertools
import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import projection_commands
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import (
    hosts,
    later_events,
    record,
    run,
    trial,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import (
    NEW,
    OLD,
    Answer,
    Gossip,
    SourceChanged,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.listing import LocalFiles, Part
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import Receiver
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import Progress
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.migration import WindowsSource
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import open_mirror
from tests.faults.simulation.migrations import PREPARE, SWITCH, MemoryState, Migration, ModelHosts, ModelSource
from tests.faults.simulation.node import write_in_place
from tests.faults.simulation.test_migration import begin, refuse
from tests.faults.simulation.test_migration_failures import fail
from tests.unit.module_utils.database.test_gate import opened_by_another_process
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

FIRST = "chunk-000000.000000"


@pytest.fixture
def world(tmp_path: Path) -> t.Iterator[Migration]:
    with begin(tmp_path, size=1) as made:
        yield made


def locate(world: Migration, owner: str = "run 1") -> Receiver:
    return world.describe(world.new.nodes[0]).locate_files(owner)


@pytest.mark.parametrize(("status", "said"), [(401, "refuses the password"), (503, "HTTP status 503")])
def test_an_error_of_the_old_cluster_is_not_taken_for_an_empty_list(world: Migration, status: int, said: str) -> None:
    with (
        mock.patch.object(ModelSource, "_answer", return_value=Answer(status, "")),
        pytest.raises(ServiceError, match=said),
    ):
        world.play(PREPARE)
    assert world.new.leader


@pytest.mark.parametrize(("answers", "said"), [(0, "the old leader does not answer"), (1, "no old node is in sync")])
def test_a_leader_on_a_silent_host_ends_the_run(world: Migration, answers: int, said: str) -> None:
    progress = Progress.begin(world._inspect(PREPARE), PREPARE, MemoryState())
    gossip = itertools.chain([Gossip("old1/database")] * answers, itertools.repeat(Gossip("old2/database")))
    with mock.patch.object(ModelHosts, "read_gossip", side_effect=gossip), pytest.raises(ServiceError, match=said):
        run.Run(progress, "new1", ModelHosts(world, "new1", "me", {})).do("greet")


def test_a_step_does_not_begin_before_the_earlier_ones(world: Migration) -> None:
    progress = Progress.begin(world._inspect(SWITCH), SWITCH, MemoryState())
    with pytest.raises(ServiceError, match="has not succeeded on new1"):
        run.Run(progress, "old1", ModelHosts(world, "old1", "me", {})).do("stop")
    assert world.old.leader


def test_a_version_that_needs_a_licence_is_refused_before_the_new_nodes_stop(world: Migration) -> None:
    with (
        mock.patch.object(ModelHosts, "describe_software", return_value=Software("", "26.2.3")),
        mock.patch.object(ModelHosts, "call", lambda _edge, _host, function, *given: function(*given)),
        pytest.raises(ServiceError, match="needs a licence"),
    ):
        world.play(PREPARE)
    assert world.new.leader


def test_a_disk_without_room_for_the_copy_is_refused(world: Migration) -> None:
    world.machines.limit_disk(world.new.nodes[0].db, 1000)
    assert "the copy needs" in refuse(world, PREPARE)


def test_projections_that_do_not_stop_end_the_switch_before_the_outage(world: Migration) -> None:
    with mock.patch.object(projection_commands, "bring_about", side_effect=[{"sums": "Stopping"}, {}]):
        assert "these projections have not stopped" in fail(world, SWITCH)
    assert (world.list_serving(), world.old.nodes[0].starts) == ([OLD], 1)


def test_projections_that_cannot_be_listed_do_not_count_as_stopped(world: Migration) -> None:
    tasks = world.list_tasks(SWITCH)
    assert "announce on new1" in tasks
    with mock.patch.object(ModelSource, "_answer", return_value=Answer(503, '{"projections": []}')):
        assert "pause on new1" in tasks
    assert "these projections have not stopped" in world.lines[-1]


def test_a_rollback_checks_the_new_events_even_if_their_hosts_have_failed_since(world: Migration) -> None:
    world.meanwhile = {"new is late": lambda: None, "rollback hold": lambda: world.write(world.new)}
    with mock.patch.object(run.Run, "abandon", side_effect=ServiceError("no route")):
        assert "which old does not have" in fail(world, SWITCH)
    assert not world.old.running


@pytest.mark.parametrize(
    ("damage", "said"),
    [
        (lambda db: os.truncate(db / "epoch.chk", 3), "epoch.chk cannot be read"),
        (lambda db: write_in_place(str(db / FIRST), b"\xff" * 16), f"{FIRST} (?!does not fit)"),
        (lambda db: os.truncate(max(db.glob("chunk-*")), 300), "too short"),
        (lambda db: write_in_place(str(db / FIRST), bytes(128), (db / FIRST).stat().st_size - 128), "does not fit"),
    ],
    ids=["checkpoint", "header", "short", "footer"],
)
def test_a_damaged_log_is_not_copied(world: Migration, damage: t.Callable[[Path], None], said: str) -> None:
    damage(Path(world.old.nodes[0].db))
    with pytest.raises(SourceChanged, match=said):
        world.play(PREPARE)


def test_a_copy_that_never_equals_its_source_is_not_accepted(world: Migration) -> None:
    with (
        mock.patch.object(ModelSource, "hash_part", return_value="other"),
        pytest.raises(ServiceError, match="not equal"),
    ):
        world.play(SWITCH)
    assert "because the copy differs from it" in " ".join(world.lines)
    world.check_serves(OLD)


def test_a_chunk_that_is_damaged_on_its_way_is_sent_again(world: Migration) -> None:
    world.meanwhile["call absorb"] = lambda: write_in_place(str(locate(world).incoming / FIRST), b"rot", 200)
    world.play(SWITCH)
    assert f"{FIRST} has arrived with a wrong checksum" in " ".join(world.lines)
    world.check_serves(NEW)


def test_the_index_of_a_node_that_has_written_is_deleted(world: Migration) -> None:
    def write_too(scratch: Path, end: int, *_options: object) -> t.ContextManager[str]:
        with world._index(scratch):
            write_in_place(f"{scratch}/db/writer.chk", (end + 1).to_bytes(8, "little"))
        return contextlib.nullcontext("")

    with mock.patch.object(trial, "_run", write_too), pytest.raises(ServiceError, match="has written to its log"):
        world.play(PREPARE)
    assert not list(locate(world).index.iterdir())


@pytest.mark.parametrize(
    "work",
    [
        lambda files: files.survey(verifies_all=False, window=None),
        lambda files: files.clear("26.1.0"),
        lambda files: files.absorb([], None, ""),
        lambda files: files.reopen(record.STARTED, 1, 0.0),
        lambda files: trial.rehearse(files, mock.Mock(), mock.Mock(), mock.Mock(), []),
    ],
    ids=["survey", "clear", "absorb", "reopen", "rehearse"],
)
def test_only_the_run_that_holds_a_copy_works_on_it(world: Migration, work: t.Callable[[Receiver], object]) -> None:
    world.play(PREPARE)
    before = record.read(locate(world).config)
    with pytest.raises(ServiceError, match="hold-lost"):
        work(locate(world, "another run"))
    assert record.read(locate(world).config) == before


def test_only_the_whole_copy_of_a_switch_is_sealed_and_then_never_cleared(world: Migration) -> None:
    world.play(PREPARE)
    files, end = locate(world), world.old.nodes[0].data.end
    with pytest.raises(ServiceError, match="has its own operation"):
        files.enter(record.STARTED, [])
    with pytest.raises(ServiceError, match="expected the copy of a switch"):
        files.seal(end, 1.0)
    files.announce([], 1.0)
    with pytest.raises(ServiceError, match="expected the copy of a switch"):
        files.seal(end + 1, 1.0)
    files.seal(end, 1.0)
    with pytest.raises(ServiceError, match="may have events of clients"):
        files.clear("26.1.0")


def test_another_process_may_read_the_old_log_but_not_write_it_or_use_the_copy(world: Migration) -> None:
    @contextlib.contextmanager
    def open_chunk(db: str, mode: str) -> t.Iterator[None]:
        with (
            opened_by_another_process(Path(db, FIRST), mode) as pid,
            mock.patch.object(procfs, "all_pids", return_value=[pid]),
        ):
            yield

    old, new = world.old.nodes[0].db, world.new.nodes[0].db
    world.play(PREPARE)
    with open_chunk(new, "rb"), pytest.raises(DistributionError, match="is used by"):
        locate(world).require_copy()
    with open_chunk(old, "ab"):
        assert "is used by" in fail(world, SWITCH)
    with open_chunk(old, "rb"):
        world.play(SWITCH)
    world.check_serves(NEW)


def write_after_a_fork(world: Migration) -> later_events.Fork:
    """Let the old cluster write two events in a new epoch."""
    node = world.old.nodes[0]
    fork = later_events.Fork(node.data.end, world.describe(node).locate_files("").list_epochs(node.data.end))
    world.old.elect()
    world.old.write(b"late", [1, 1])
    world.old.replicate()
    return fork


def test_events_that_cannot_be_counted_are_unknown(world: Migration) -> None:
    node, fork = world.old.nodes[0], write_after_a_fork(world)
    files = LocalFiles(Path(node.db))
    assert later_events.count(files, fork) == 2
    assert later_events.count(files, fork._replace(epochs={0: "of another database"})) is None
    for name in ("writer", "chaser"):
        write_in_place(f"{node.db}/{name}.chk", (node.data.end - 5).to_bytes(8, "little"))
    assert later_events.count(files, fork) is None


def test_only_a_scavenge_after_the_fork_prevents_the_count(world: Migration) -> None:
    node = world.old.nodes[0]
    files, early = LocalFiles(Path(node.db)), later_events.Fork(0, {0: "the first epoch"})
    node._rewrite(node.data.chunks[:1], ())
    assert later_events.count(files, write_after_a_fork(world)) == 2
    assert later_events.count(files, early) is None


def test_an_old_node_on_windows_is_counted_and_guarded_in_the_same_way(world: Migration) -> None:
    fork, db = write_after_a_fork(world), Path(world.old.nodes[0].db)
    host = MemoryHost({f"d:\\db\\{path.name}": path.read_bytes() for path in db.iterdir() if path.is_file()})
    host.open_for_writing("d:\\db\\writer.chk")
    host.add({"d:\\db\\writer.chk": (db / "writer.chk").read_bytes()})
    with open_mirror(host) as mirror:
        source = WindowsSource(mirror, hosts.MigrationNode("old1/database", "", "d:\\db", ""), mock.Mock())
        assert source.count_later_events(fork) == 2
        with pytest.raises(ServiceError, match="still writes"):
            source.list_log(is_stopped=True)
        with pytest.raises(SourceChanged, match="has become shorter"):
            list(source.read([Part(FIRST, 0, 10**6)]))
