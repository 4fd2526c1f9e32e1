# SPDX-License-Identifier: GPL-3.0-or-later
"""Migrates model clusters with kills, reboots, elections, scavenges and lost hosts at each point."""

from __future__ import annotations

import contextlib
import itertools
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import NEW, OLD
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import Situation, Wish
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import Refusal
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.faults.simulation import oracle, reader
from tests.faults.simulation.machines import list_files
from tests.faults.simulation.migrations import ABANDON, BACK, PREPARE, SWITCH, Migration, read_records
from tests.faults.simulation.node import Node, write_in_place
from tests.support.slices import mark_slice

# A kill after these steps leaves the same as one before them.
_READING = ("try_", "read_", "check_", "catch_up", "estimate", "approve", "elect")


@contextlib.contextmanager
def begin(root: Path, seed: int = 0, writes: int = 12, size: int = 3) -> t.Iterator[Migration]:
    root.mkdir(exist_ok=True)
    world = Migration(str(root), seed, size)
    with world.install():
        world.write(world.old, writes)
        yield world


@pytest.fixture
def world(tmp_path: Path) -> t.Iterator[Migration]:
    with begin(tmp_path, writes=30) as made:
        yield made


def refuse(world: Migration, wish: Wish) -> str:
    """Return the problems of a run that must change nothing."""
    before = [(list_files(node.home), node.runs) for node in world.nodes.values()]
    with pytest.raises(Refusal) as refusal:
        world.play(wish)
    assert [(list_files(node.home), node.runs) for node in world.nodes.values()] == before
    return "\n".join(f"{it.code} {it.where} {it.text} {it.hint}" for it in refusal.value.problems)


def find_source(world: Migration) -> Node:
    return next(node for node in world.old.nodes if node is not world.old.leader)


def live_on(world: Migration) -> None:
    """After a kill, all hosts reboot, and clients write to whichever cluster has their data and a leader."""
    world.reboot()
    for cluster in (world.old, *([world.new] if world.has_switched else [])):
        if cluster.leader:
            world.write(cluster, 2)


def scavenge(world: Migration, nodes: t.Iterable[Node]) -> None:
    for stream in sorted(world.old.ledger.current.streams):
        if stream in (b"orders-0", b"orders-1"):
            world.old.delete_softly(stream)
    world.write(world.old, 8)
    assert sum(node.scavenge(node.data.end) for node in nodes)


def list_moments(tmp_path: Path, *wishes: Wish) -> list[str]:
    """List the tasks of the last of these runs: each step when its first host has done it, and when all have."""
    with begin(tmp_path / "count", writes=1) as world:
        tasks = [world.play(wish) for wish in wishes][-1]
    return [task for task in tasks if not task.endswith("2") and not task.startswith(_READING)]


def kill_after(world: Migration, wish: Wish, moment: str) -> None:
    print(moment)  # shown if it fails
    assert moment in world.list_tasks(wish)
    live_on(world)


@pytest.mark.parametrize("then", [SWITCH, ABANDON], ids=["finished", "abandoned"])
def test_a_switch_that_is_killed_after_any_task(tmp_path: Path, then: Wish) -> None:
    moments = list_moments(tmp_path, SWITCH)
    for moment in moments if then is SWITCH else moments[moments.index("clear on new3") :]:
        with begin(tmp_path / moment, writes=4) as world:
            kill_after(world, SWITCH, moment)
            world.play(then)
            world.check_serves(NEW if then is SWITCH else OLD)


@pytest.mark.parametrize("then", [ABANDON, SWITCH], ids=["finished", "switched"])
def test_a_return_that_is_killed_after_any_task(tmp_path: Path, then: Wish) -> None:
    refused = 0
    for moment in list_moments(tmp_path, SWITCH, ABANDON):
        with begin(tmp_path / moment, writes=1) as world:
            world.play(SWITCH)
            world.write(world.new)
            kill_after(world, ABANDON, moment)
            written = read_records(world.new.nodes[0])
            try:
                world.play(then)
            except Refusal:
                refused += 1
                world.play(ABANDON)
                world.check_serves(OLD)
            else:
                world.check_serves(NEW if then is SWITCH else OLD)
            assert set(written) <= set(read_records(world.new.nodes[0]))
    assert bool(refused) == (then is SWITCH)


@pytest.mark.parametrize("stride", [19, pytest.param(1, marks=pytest.mark.slow)])
def test_a_switch_that_is_killed_at_any_change_of_a_file(tmp_path: Path, stride: int) -> None:
    for changes in itertools.compress(itertools.count(0, stride), mark_slice(7)):
        with begin(tmp_path / str(changes), writes=8) as world:
            if changes % 2:  # the switch then has to cut the copy, and to continue its last chunk
                world.play(PREPARE)
                scavenge(world, world.old.nodes)
            world.meanwhile["stop"] = lambda world=world: world.write(world.old, 5)  # type: ignore[misc]
            print(changes)
            was_killed = world.play_until_killed(SWITCH, changes)
            world.meanwhile.clear()
            live_on(world)
            world.play(SWITCH)
            world.check_serves(NEW)
        shutil.rmtree(tmp_path / str(changes))
        if not was_killed:
            break
    assert changes > 200


def test_a_finished_switch_replaces_nothing(world: Migration) -> None:
    world.play(SWITCH)
    world.write(world.new, 3)
    assert world.play(SWITCH) == world.play(PREPARE) == []
    world.reboot()
    world.check_serves(NEW)


def test_a_repeated_preparation_sends_only_what_is_new_and_keeps_the_index(world: Migration) -> None:
    world.play(PREPARE)
    end, tables = world.old.nodes[0].data.end, reader.read_database(world.new.nodes[2].db).tables
    assert tables
    world.sent = 0
    world.play(PREPARE)
    assert world.sent == 0
    for leader in world.old.nodes:  # each has its own headers, and so its own checksums
        world.old.leader = leader
        world.write(world.old)
        world.play(PREPARE)
    assert world.sent < world.old.nodes[0].data.end - end + 2 * 4096 < end
    world.play(SWITCH)
    assert world.new.nodes[2].data.tables[: len(tables)] == tables
    world.check_serves(NEW)


def test_a_write_that_an_election_has_dropped_is_cut_from_the_copy(world: Migration) -> None:
    source = find_source(world)
    for _write in range(12):  # enough for the index to have some, and to end in another chunk
        world.old.write_unacknowledged([source])
    world.play(PREPARE)
    assert any(record.stream.startswith(b"astray") for record in read_records(world.new.nodes[1]))
    world.old.stop(source)
    world.old.elect()
    world.write(world.old)
    world.start(source)
    world.play(SWITCH)
    world.check_serves(NEW)


@pytest.mark.parametrize("moment", ["greet", "read chunk-000001.000000", "stop"])
def test_a_scavenge_costs_only_time(tmp_path: Path, moment: str) -> None:
    for seed in range(2):
        with begin(tmp_path / str(seed), seed, writes=20) as world:
            if not moment.startswith("read"):
                world.play(PREPARE)
            world.meanwhile[moment] = lambda world=world: scavenge(world, world.old.nodes)  # type: ignore[misc]
            world.play(SWITCH)
            assert not world.meanwhile
            world.check_serves(NEW)
            assert moment == "stop" or any(chunk.is_scavenged for chunk in world.new.nodes[0].data.chunks)


def test_the_best_log_is_taken_without_copying_its_scavenged_chunks(world: Migration) -> None:
    scavenge(world, world.old.nodes)
    world.write(world.old, 8)
    source = find_source(world)

    def leave_the_source_behind() -> None:
        source.lags, world.sent = True, 0
        world.write(world.old)
        for node in world.old.nodes:
            world.old.stop(node)

    world.meanwhile["stop"] = leave_the_source_behind
    world.play(SWITCH)
    world.check_serves(NEW)
    assert 0 < world.sent < 3 * 2 * 4096


def test_a_later_epoch_wins_over_a_longer_log(world: Migration) -> None:
    source = find_source(world)

    def elect_without_the_source() -> None:
        world.old.stop(source)
        for _write in range(8):
            world.old.write_unacknowledged([source])
        world.old.elect()
        world.write(world.old)
        assert source.data.end > world.old.leader.data.end  # type: ignore[union-attr]

    world.meanwhile["stop"] = elect_without_the_source
    world.play(SWITCH)
    world.check_serves(NEW)


@pytest.mark.parametrize("chunk", [0, -1], ids=["complete", "active"])
def test_a_damaged_copy_is_copied_again(world: Migration, chunk: int) -> None:
    world.play(PREPARE)
    for node in world.new.nodes[:2]:
        write_in_place(str(sorted(Path(node.db).glob("chunk-*"))[chunk]), b"rot", 200)
    world.play(SWITCH)
    world.check_serves(NEW)
    for node in world.new.nodes:
        oracle.check_directory(node.db, world.new.ledger.current)


def test_a_corrupt_follower_is_passed_over(world: Migration) -> None:
    source = find_source(world)
    write_in_place(f"{source.db}/chunk-000001.000000", b"rot", 200)
    world.play(SWITCH)
    world.check_serves(NEW)
    assert any(line.startswith(f"{source.host}/database: chunk-000001.000000 fails") for line in world.lines)


def test_a_finding_that_loses_data_has_to_be_accepted(world: Migration) -> None:
    world.old.delete_softly(b"orders-0")
    world.old.replicate()
    world.play(PREPARE)
    assert "It is NOT safe to switch:" in world.lines
    assert "-e accept_loss=metadata-not-json" in world.lines[-1]
    with pytest.raises(Refusal, match="metadata-not-json"):
        world.play(SWITCH._replace(accepted=[]))
    world.check_serves(OLD)


def test_a_new_cluster_with_events_is_refused(world: Migration) -> None:
    world.write(world.new)
    assert refuse(world, PREPARE) == refuse(world, SWITCH)
    assert refuse(world, SWITCH).startswith("migration-has-events new1/database, new2/database, new3/database")


def test_an_event_right_before_the_stop_of_the_new_cluster_is_kept(world: Migration) -> None:
    world.meanwhile["hold"] = lambda: world.write(world.new)
    with pytest.raises(Refusal, match="migration-has-events"):
        world.play(PREPARE)
    assert len(world.new.running) == 3
    oracle.check_directory(world.new.nodes[0].db, world.new.ledger.current)


def test_a_new_cluster_that_a_killed_refusal_has_left_held_can_be_started(world: Migration) -> None:
    world.meanwhile["hold"] = lambda: world.write(world.new)
    next(task for task in world.list_tasks(PREPARE) if task == "hold on new3")
    assert "migrate_back=true" in refuse(world, PREPARE)
    world.play(BACK)
    assert len(world.new.running) == 3


def test_a_copy_that_someone_has_released_is_not_overwritten(world: Migration) -> None:
    world.play(PREPARE)
    Path(f"{world.new.nodes[1].config}.hold").unlink()
    assert refuse(world, SWITCH).startswith("migration-has-events new2/database ")


def test_the_way_back_needs_the_name_only_for_new_events(world: Migration) -> None:
    world.play(SWITCH)
    world.play(BACK)
    world.check_serves(OLD)
    world.write(world.old, 3)
    world.play(SWITCH)  # no client has written to the new cluster, so its copy is used again
    world.check_serves(NEW)
    world.new.write(b"late", [10, 10])
    world.new.replicate()
    said = refuse(world, BACK)
    assert "have written 2 events to new" in said
    assert "eventstore.cluster.inspect -e since=" in said
    assert "would stop is new" in refuse(world, BACK._replace(stop_cluster="old"))
    world.play(ABANDON)
    world.reboot()
    world.check_serves(OLD)
    assert all(b"late" in reader.read_streams(read_records(node)) for node in world.new.nodes)
    assert "migration-has-events" in refuse(world, SWITCH)
    assert world.play(ABANDON) == []


def test_an_event_right_before_an_unconfirmed_return_keeps_the_new_cluster(world: Migration) -> None:
    world.play(SWITCH)
    world.meanwhile["hold"] = lambda: world.write(world.new)
    with pytest.raises(Refusal, match="migration-has-events"):
        world.play(BACK)
    world.check_serves(NEW)


def lose(world: Migration, *hosts: str) -> None:
    for host in hosts:
        world.nodes[host].is_lost = True
        world.clusters[host[:3]].stop(world.nodes[host])
    world.clusters[hosts[0][:3]].settle()


def test_a_lost_old_host_has_to_be_declared_and_is_stopped_when_it_returns(world: Migration) -> None:
    lose(world, "old1")
    world.play(PREPARE)
    assert "-e lost=old1" in refuse(world, SWITCH)
    world.play(SWITCH._replace(lost=["old1"]))
    world.check_serves(NEW)
    world.nodes["old1"].is_lost = False
    world.reboot()
    assert "nothing keeps these old nodes down: old1/database" in refuse(world, PREPARE)
    world.play(SWITCH)
    assert not world.old.running


def test_a_lost_majority_of_the_old_cluster_and_a_lost_new_host_are_refused(world: Migration) -> None:
    lose(world, "new2")
    assert "needs all hosts of new" in refuse(world, PREPARE._replace(lost=["new2"]))
    world.nodes["new2"].is_lost = False
    lose(world, "old1", "old2")
    assert "needs a majority of the nodes of old" in refuse(world, SWITCH._replace(lost=["old1", "old2"]))


def test_the_way_back_with_lost_new_hosts(world: Migration) -> None:
    world.play(SWITCH)
    lose(world, "new1", "new2")
    assert "needs a majority" in refuse(world, ABANDON)
    assert "cannot be counted" in refuse(world, BACK._replace(lost=["new1", "new2"]))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(world, "check", lambda: None)  # the operator has declared that they never return
        world.play(ABANDON._replace(lost=["new1", "new2"]))
    world.check_serves(OLD)


def test_no_new_node_starts_without_a_majority_of_readable_logs(world: Migration) -> None:
    tasks = world.list_tasks(SWITCH)
    next(task for task in tasks if task.startswith("pause"))
    for node in world.old.nodes[:2]:
        world.old.stop(node)
        write_in_place(f"{node.db}/truncate.chk", (5).to_bytes(8, "little"))
    assert "complete on new3" in tasks
    assert "only 1 old logs can be read" in world.lines[-1]
    assert "rollback claim on old1" in tasks
    assert not world.new.running


def test_a_spare_node_needs_one_more_readable_log(world: Migration, monkeypatch: pytest.MonkeyPatch) -> None:
    inspect = world._inspect

    def add_a_lost_spare(wish: Wish) -> Situation:
        now = inspect(wish)
        return now._replace(old=now.old._replace(voters=4, silent={"old4": "no route"}))

    monkeypatch.setattr(world, "_inspect", add_a_lost_spare)
    tasks = world.list_tasks(SWITCH._replace(lost=["old4"]))
    next(task for task in tasks if task.startswith("pause"))
    world.old.stop(world.old.nodes[0])
    write_in_place(f"{world.old.nodes[0].db}/truncate.chk", (5).to_bytes(8, "little"))
    assert "complete on new3" in tasks
    assert "only 2 old logs can be read, and 3 are needed" in world.lines[-1]
    assert "rollback claim on old1" in tasks
    assert not world.new.running


@pytest.mark.parametrize("is_accepted", [False, True])
@pytest.mark.parametrize("is_killed", [False, True])
def test_a_finding_in_the_last_writes_is_reported(world: Migration, is_killed: bool, is_accepted: bool) -> None:
    def delete() -> None:
        world.old.delete_softly(b"orders-0")
        world.old.replicate()

    world.meanwhile["stop"], wish = delete, SWITCH if is_accepted else SWITCH._replace(accepted=[])
    if is_killed:
        assert "start on new3" in world.list_tasks(wish)
    world.play(wish)
    findings = [line.split()[-1] for line in world.lines if line.startswith("At the switch:")]
    assert findings == ([] if is_accepted else ["[metadata-not-json]"])


@pytest.mark.parametrize(("path", "said"), [(0, "the group orders-0::mail"), (1, "event 0 of orders-0")])
def test_what_the_trial_node_lacks_has_to_be_accepted(world: Migration, path: int, said: str) -> None:
    world.trial_lacks = [list(world.answers)[path]]
    with pytest.raises(Refusal, match=f"migration-differs.*{said}"):
        world.play(SWITCH)
    world.check_serves(OLD)
    world.play(SWITCH._replace(accepted=[*SWITCH.accepted, "migration-differs"]))
    world.check_serves(NEW)


def test_a_switch_and_a_return_at_once_start_one_cluster_at_most(tmp_path: Path) -> None:
    for seed in range(8):
        with begin(tmp_path / str(seed), seed, writes=2) as world:
            next(task for task in world.list_tasks(SWITCH) if task == ("stop on old3", "start on new1")[seed % 2])
            runs = [world.list_tasks(SWITCH), world.list_tasks(ABANDON)]
            while runs:
                chosen = world.rng.choice(runs)
                try:
                    for _task in range(world.rng.randint(1, 7)):
                        next(chosen)  # which checks that only one cluster can take writes
                except (StopIteration, ServiceError, Refusal):
                    runs.remove(chosen)
            world.play(ABANDON)
            world.check_serves(OLD)


@pytest.mark.parametrize("lost", [["new1", "new2"], ["new1", "new2", "new3"]], ids=["majority", "all"])
def test_new_hosts_that_return_after_the_way_back_are_stopped_and_not_the_old_ones(
    world: Migration, monkeypatch: pytest.MonkeyPatch, lost: list[str]
) -> None:
    world.play(SWITCH)
    lose(world, *lost)
    monkeypatch.setattr(world, "check", lambda: None)  # the operator has declared that they never return
    wish = ABANDON._replace(lost=lost)
    if len(lost) == 3:  # the record of the switch is lost with them
        assert "migration-has-events" in refuse(world, wish)
        wish = wish._replace(accepted=["migration-has-events"])
    world.play(wish)
    assert f"Nothing keeps {', '.join(lost)} down" in " ".join(world.lines)
    world.write(world.old)
    for host in lost:
        world.nodes[host].is_lost = False
        world.nodes[host].start()
    world.new.settle()
    world.write(world.new)
    assert refuse(world, SWITCH)
    assert "migration-has-events" in refuse(world, BACK)
    world.play(ABANDON)
    world.check_serves(OLD)


def test_the_same_command_enables_projections_that_were_too_slow(world: Migration) -> None:
    world.meanwhile["projections are slow"] = lambda: None
    with pytest.raises(ServiceError, match="were not enabled"):
        world.play(SWITCH)
    world.play(SWITCH)
    world.check_serves(NEW)


def test_a_new_cluster_without_projections_is_refused_before_it_is_held(
    world: Migration, monkeypatch: pytest.MonkeyPatch
) -> None:
    describe = world.describe
    monkeypatch.setattr(
        world, "describe", lambda it: describe(it)._replace(options={}) if it in world.new.nodes else describe(it)
    )
    assert "would not let these projections run: $by_category" in refuse(world, PREPARE)


def test_a_cut_beyond_the_index_keeps_it(world: Migration) -> None:
    def add_unacknowledged() -> None:
        for node in world.old.nodes:
            world.old.stop(node)
        world.old.write_unacknowledged([world.old.nodes[2]])

    world.meanwhile["stop"] = add_unacknowledged
    assert "complete on new3" in world.list_tasks(SWITCH)
    tables = reader.read_database(world.new.nodes[0].db).tables
    lose(world, "old3")
    world.play(SWITCH._replace(lost=["old3"]))
    assert "the copy differs from position" in " ".join(world.lines)
    assert tables
    assert world.new.nodes[0].data.tables[: len(tables)] == tables


@pytest.mark.parametrize(("wish", "live"), [(SWITCH, OLD), (BACK, NEW)], ids=["switch", "return"])
def test_a_dry_run_changes_nothing(world: Migration, wish: Wish, live: str) -> None:
    def look() -> list[object]:
        return [
            (node.starts, record.read(node.config), holds.read_hold(node.config), list_files(node.db))
            for node in world.nodes.values()
        ]

    world.play(PREPARE if live == OLD else SWITCH)
    before = look()
    assert world.play(wish._replace(is_dry_run=True))
    assert look() == before
    world.check_serves(live)
