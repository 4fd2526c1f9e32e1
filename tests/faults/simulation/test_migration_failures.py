# SPDX-License-Identifier: GPL-3.0-or-later
"""After any one failure of a switch or a return, one cluster takes writes, and the printed commands lead to either."""

from __future__ import annotations

import itertools
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    Again,
    EventStoreError,
    Playbook,
    Remedy,
    ServiceError,
    split_list,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import (
    later_events,
    preparation,
    record,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import NEW, OLD
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import OLD_EVENTS, Wish
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import Refusal
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.faults.simulation import reader
from tests.faults.simulation.cluster import Cluster
from tests.faults.simulation.migrations import (
    ABANDON,
    BACK,
    DATA_MISSING,
    DISK_FULL,
    EXITS,
    FAULTS,
    PREPARE,
    SWITCH,
    UNREACHABLE,
    Migration,
    read_records,
)
from tests.faults.simulation.test_migration import begin, lose, refuse
from tests.support.slices import take_slice

WISHES = {NEW: SWITCH, OLD: BACK}


@pytest.fixture
def world(tmp_path: Path) -> t.Iterator[Migration]:
    with begin(tmp_path, writes=4) as made:
        yield made


@pytest.fixture(autouse=True)
def _wait_for_no_scavenge(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(preparation, "LISTING_S", 0.0)


def read_command(command: object, last: Wish) -> Wish | None:
    """Return what a printed command asks playbook migrate for; None if it is another command."""
    if isinstance(command, Again):
        base = last._replace(stop_cluster="") if command.without == "stop_cluster" else last
    elif isinstance(command, Playbook) and command.name == "migrate":
        base = Wish()
    else:
        return None
    given = command.variables
    return Wish(
        given.get("stop_cluster", base.stop_cluster),
        base.is_back or "migrate_back" in given,
        split_list(given.get("lost", "")) or base.lost,
        split_list(given.get("accept_loss", "")) or base.accepted,
    )


def attempt(world: Migration, wish: Wish) -> list[Wish] | None:
    """Run the playbook. If it fails, return the commands that it prints, except those that discard something."""
    remedies: t.Sequence[Remedy]
    try:
        world.play(wish)
    except Refusal as refusal:
        print(wish, refusal.problems)  # shown if the test fails
        remedies = [remedy for problem in refusal.problems for remedy in problem.remedies]
    except EventStoreError as error:
        print(wish, error)
        remedies = error.remedies
    else:
        return None
    return list(filter(None, (read_command(remedy.commands[0], wish) for remedy in remedies if not remedy.discards)))


def reach(world: Migration, target: str, wish: Wish | None = None) -> None:
    """Ask for a cluster. If that is refused, run the printed commands in their order."""
    for printed in attempt(world, wish or WISHES[target]) or ():
        assert attempt(world, printed) is None
    world.check_serves(target)


def fail(world: Migration, wish: Wish) -> str:
    """Return what a run prints that must fail."""
    world.lines.clear()
    with pytest.raises(Refusal) as refusal:
        world.play(wish)
    return "\n".join([*world.lines, *(f"{it.code}: {it.text}. {it.hint}" for it in refusal.value.problems)])


def break_all(world: Migration, cluster: Cluster, fault: str) -> None:
    for node in cluster.nodes:
        world.break_host(node.host, fault)


def start_by_hand(world: Migration, monkeypatch: pytest.MonkeyPatch) -> None:
    """Start the old cluster beside the new one."""
    monkeypatch.setattr(world, "check", lambda: None)
    for node in world.old.nodes:
        holds.release(node.config)
        world.start(node)


def list_steps(root: Path, target: str) -> list[str]:
    with begin(root, writes=1, size=1) as world:
        tasks = world.play(SWITCH)
        return [task.split()[0] for task in (tasks if target == NEW else world.play(BACK))]


def survive(world: Migration, target: str, step: str, host: str, fault: str, then: str) -> None:
    """Break a host before a step on the way to ``target``. After its repair, go to the cluster ``then``."""
    if target == OLD:
        world.play(SWITCH)
    world.meanwhile[step] = lambda: world.break_host(host, fault)
    printed = attempt(world, WISHES[target]) or []
    assert not world.meanwhile
    if world.size > 1 or fault == EXITS:  # else the only node that can have all events may be the broken one
        assert len(world.list_serving()) == 1
    world.repair_hosts()
    towards = [wish for wish in printed if wish.is_back == (then == OLD) and not wish.lost]
    if not (towards or world.list_serving()):
        world.play(printed[0])
        assert world.list_serving()
    if world.list_serving() == [OLD] and record.read(world.new.nodes[0].config) and then == OLD:
        world.write(world.old)
    if then == OLD and not all(record.read(node.config) for node in world.new.nodes):  # the copy has not begun
        assert world.list_serving() == [OLD]
    else:
        reach(world, then, towards[0] if towards else None)


@pytest.mark.parametrize("stride", [23, pytest.param(1, marks=pytest.mark.slow)])
@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("target", [NEW, OLD])
def test_any_fault_of_any_host_before_any_step(tmp_path: Path, target: str, size: int, stride: int) -> None:
    steps = list_steps(tmp_path / "count", target)
    cases = list(itertools.product(steps, ["old1", "new1"], FAULTS, [OLD, NEW]))
    for number, case in take_slice(enumerate(cases[::stride]), 7):
        print(case)
        with begin(tmp_path / "case", seed=number, writes=2, size=size) as world:
            survive(world, target, *case)
        shutil.rmtree(tmp_path / "case")


@pytest.mark.parametrize("is_elected", [False, True])
def test_a_failed_switch_returns_and_keeps_the_copy_and_its_index(world: Migration, is_elected: bool) -> None:
    world.write(world.old, 25)
    world.play(PREPARE)
    db = world.new.nodes[0].db
    tables, server_state = reader.read_database(db).tables, Path(db, "index/stream-existence")
    server_state.mkdir(exist_ok=True)
    for host in ["new3"] if is_elected else ["new1", "new2", "new3"]:
        world.break_host(host, EXITS)
    said = fail(world, SWITCH)
    assert "new3: it exited" in said
    assert "was rolled back: old takes writes, and has every event. The outage took" in said
    assert ("Stop every consumer" in said) == is_elected
    world.repair_hosts()
    world.reboot()
    world.check_serves(OLD)
    world.sent = 0
    world.write(world.old)
    world.play(SWITCH)
    world.check_serves(NEW)
    assert tables
    assert world.new.nodes[0].data.tables[: len(tables)] == tables
    assert not server_state.exists()
    assert world.sent < 4096


def test_an_index_with_records_of_the_new_cluster_is_not_kept(world: Migration) -> None:
    world.play(SWITCH)
    world.new.write(b"$stats", [1] * 40)
    world.new.replicate()
    spoiled = world.new.nodes[0].data.tables[-1]
    world.play(BACK)
    assert "clear on new1" in world.list_tasks(SWITCH)
    assert not Path(world.new.nodes[0].db, "index", spoiled.name).exists()
    reach(world, NEW)


@pytest.mark.parametrize(("host", "fault"), [("new1", UNREACHABLE), ("new1", DISK_FULL), ("new1", DATA_MISSING)])
def test_a_new_node_that_was_never_released_is_not_needed_for_the_rollback(
    tmp_path: Path, host: str, fault: str
) -> None:
    with begin(tmp_path, writes=1, size=1) as world:
        world.meanwhile["complete"] = lambda: world.break_host(host, fault)
        assert "migration-rolled-back" in fail(world, SWITCH)
        world.check_serves(OLD)


@pytest.mark.parametrize("broken", [["new1"], ["new1", "new2"]], ids=["minority", "majority"])
def test_a_rollback_must_hold_a_majority_of_the_nodes_that_have_run(world: Migration, broken: list[str]) -> None:
    world.meanwhile["new is late"] = lambda: world.faults.update(dict.fromkeys(broken, DISK_FULL))
    assert "No space left on device" in fail(world, SWITCH)
    assert world.list_serving() == [OLD if len(broken) == 1 else NEW]


def test_a_new_host_that_may_have_started_prevents_the_rollback(world: Migration) -> None:
    world.meanwhile["start"] = lambda: world.break_host("new3", UNREACHABLE)
    said = fail(world, SWITCH)
    assert "not rolled back, because new3 may run" in said
    assert "writes go to new" in said
    assert "-e lost=new3" in said
    reach(world, NEW, SWITCH._replace(lost=["new3"]))


@pytest.mark.parametrize("moment", ["new is late", "rollback hold"])
def test_an_event_on_the_new_cluster_prevents_the_rollback(world: Migration, moment: str) -> None:
    world.meanwhile = {"new is late": lambda: None, moment: lambda: world.write(world.new)}
    assert "to new, which old does not have" in fail(world, SWITCH)
    assert world.list_serving() == [NEW]
    assert [node.starts for node in world.new.nodes] == [2 if moment == "new is late" else 3] * 3
    reach(world, NEW)


@pytest.mark.parametrize("fault", [EXITS, DATA_MISSING])
def test_a_failed_return_goes_forward_with_the_new_events(world: Migration, fault: str) -> None:
    world.play(SWITCH)
    world.write(world.new)
    world.paused[NEW] = True  # by the operator
    world.meanwhile["resume"] = lambda: break_all(world, world.old, fault)
    said = fail(world, ABANDON)
    assert "was rolled back: new takes writes" in said
    assert "stop_cluster=new" not in said
    assert world.paused[NEW]
    world.paused[NEW] = False
    world.repair_hosts()
    world.check_serves(NEW)
    assert world.play(SWITCH) == []
    assert "migration-has-events" in refuse(world, BACK)


@pytest.mark.parametrize("moment", ["old is late", "rollback stop"])
def test_an_event_on_the_old_cluster_prevents_the_rollback_of_a_return(world: Migration, moment: str) -> None:
    world.play(SWITCH)
    world.meanwhile = {"old is late": lambda: None, moment: lambda: world.write(world.old)}
    assert "to old, which new does not have" in fail(world, BACK._replace(accepted=[OLD_EVENTS]))
    assert world.list_serving() == [OLD]
    reach(world, OLD)


@pytest.mark.parametrize("target", [NEW, OLD])
def test_a_cluster_that_is_already_in_use_is_not_rolled_back(world: Migration, target: str) -> None:
    if target == OLD:
        world.play(SWITCH)
    assert {NEW: "start on new2", OLD: "resume on old2"}[target] in world.list_tasks(WISHES[target])
    world.break_host(f"{target}3", EXITS)
    assert f"writes go to {target}" in fail(world, WISHES[target])


@pytest.mark.parametrize("target", [NEW, OLD])
def test_a_node_that_cannot_start_is_found_before_the_stop_and_can_be_left_out(world: Migration, target: str) -> None:
    world.play(SWITCH if target == OLD else PREPARE)
    (live,) = world.list_serving()
    starts = [node.starts for node in world.clusters[live].nodes]
    world.meanwhile[f"try_{target}"] = lambda: world.break_host(f"{target}3", DISK_FULL)
    (without,) = attempt(world, WISHES[target]) or []
    world.check_serves(live)
    assert [node.starts for node in world.clusters[live].nodes] == starts
    world.faults[f"{target}3"] = EXITS if target == NEW else DISK_FULL  # a switch needs the copy on every host
    world.play(without)
    assert (world.list_serving(), world.paused[target]) == ([target], False)
    world.play(PREPARE)


def test_a_new_host_that_cannot_be_held_can_be_left_out_of_a_return(world: Migration) -> None:
    world.play(SWITCH)
    world.break_host("new3", DISK_FULL)
    reach(world, OLD, (attempt(world, BACK) or [])[-1])


def test_the_new_cluster_can_be_used_again_if_the_old_one_is_lost_during_the_return(tmp_path: Path) -> None:
    with begin(tmp_path, writes=1, size=1) as world:
        world.play(SWITCH)
        world.meanwhile["hold"] = lambda: world.break_host("old1", UNREACHABLE)
        assert "old MAY BE TAKING WRITES" in fail(world, BACK)
        assert "-e lost=old1" in refuse(world, SWITCH)
        assert "an unknown number of events to old" in refuse(world, SWITCH._replace(lost=["old1"]))
        reach(world, NEW, SWITCH._replace(lost=["old1"], accepted=[OLD_EVENTS]))


@pytest.mark.parametrize("then", [NEW, OLD])
@pytest.mark.parametrize("target", [NEW, OLD])
def test_the_commands_after_a_failed_rollback_lead_to_either_cluster(tmp_path: Path, target: str, then: str) -> None:
    with begin(tmp_path, writes=1, size=1) as world:
        world.play(SWITCH if target == OLD else PREPARE)
        world.faults = dict.fromkeys(world.nodes, EXITS)
        printed = attempt(world, WISHES[target]) or []
        assert not world.list_serving()
        world.faults.clear()
        reach(world, then, next(wish for wish in printed if wish.is_back == (then == OLD)))


def test_an_unused_copy_is_not_preferred_to_an_old_cluster_that_is_in_use_again(world: Migration) -> None:
    break_all(world, world.new, EXITS)
    assert "rollback elect_old on old1" in world.list_tasks(SWITCH)
    world.repair_hosts()
    world.write(world.old)
    assert OLD_EVENTS not in refuse(world, SWITCH)
    reach(world, NEW)


def test_a_return_waits_for_old_nodes_that_are_opening_their_database(world: Migration) -> None:
    world.play(SWITCH)
    world.meanwhile = {"old is late": lambda: None, "opening": lambda: None}
    world.play(BACK)
    world.check_serves(OLD)


def test_old_nodes_that_have_run_in_spite_of_their_holds_are_counted(
    world: Migration, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert "start on new1" in world.list_tasks(SWITCH)
    for node in world.old.nodes:
        world.start(node)
    world.write(world.old)
    world.reboot()
    assert OLD_EVENTS in refuse(world, SWITCH)
    monkeypatch.setattr(later_events, "LONGEST_BYTES", 1)
    assert "an unknown number of events" in refuse(world, SWITCH)
    world.play(SWITCH._replace(accepted=[OLD_EVENTS]))
    world.start(world.old.nodes[0])
    world.play(SWITCH)
    assert "to old, which new does not have" in world.lines[-1]


def test_a_preparation_does_not_offer_a_switch_that_would_be_refused(world: Migration) -> None:
    world.meanwhile["try_new"] = lambda: world.break_host("new3", DISK_FULL)
    world.play(PREPARE)
    assert world.lines[-1].startswith("- cannot-start: new3: ")


@pytest.mark.parametrize("wish", [BACK, BACK._replace(is_dry_run=True), BACK._replace(lost=["old1", "old2"])])
def test_a_return_to_incomplete_logs_is_refused(world: Migration, wish: Wish) -> None:
    world.play(SWITCH)
    for node in world.old.nodes[:2]:
        Path(node.db, "chunk-000000.000000").unlink()
    said = refuse(world, wish)
    assert "old could not start, so new was not stopped" in said
    assert "lost=" not in said


def test_an_old_cluster_that_someone_has_started_is_held_again(
    world: Migration, monkeypatch: pytest.MonkeyPatch
) -> None:
    world.play(SWITCH)
    world.write(world.new)
    start_by_hand(world, monkeypatch)
    assert "hold old again" in refuse(world, PREPARE)
    assert "try_new on new1" not in world.play(SWITCH)  # no fault of a new node may keep both clusters running
    world.reboot()
    world.check_serves(NEW)

    start_by_hand(world, monkeypatch)
    for _write in range(5):
        world.old.write(b"late", [600] * 2)
    world.old.replicate()
    monkeypatch.setattr(later_events, "_BLOCK_BYTES", 101)
    said = refuse(world, SWITCH)
    assert "have written 10 events to old" in said
    assert "inspect -e eventstore_inventory_group=old -e since=" in said
    monkeypatch.setattr(later_events, "LONGEST_BYTES", 4096)
    assert "an unknown number of events to old" in refuse(world, SWITCH)
    world.play(SWITCH._replace(accepted=[OLD_EVENTS]))
    world.reboot()
    world.check_serves(NEW)
    assert b"late" in reader.read_streams(read_records(world.old.nodes[0]))


def test_a_hard_delete_on_the_old_cluster_counts_as_an_event(world: Migration, monkeypatch: pytest.MonkeyPatch) -> None:
    world.play(SWITCH)
    start_by_hand(world, monkeypatch)
    world.old.delete_for_good(b"orders-0")
    world.old.replicate()
    assert OLD_EVENTS in refuse(world, SWITCH)


def test_an_event_after_the_count_does_not_start_the_old_cluster_beside_the_new_one(
    world: Migration, monkeypatch: pytest.MonkeyPatch
) -> None:
    world.play(SWITCH)
    start_by_hand(world, monkeypatch)
    world.meanwhile["stop"] = lambda: world.write(world.old)
    assert OLD_EVENTS in fail(world, SWITCH)
    world.check_serves(NEW)


def test_the_events_of_an_old_cluster_from_an_earlier_snapshot_are_counted(
    world: Migration, monkeypatch: pytest.MonkeyPatch
) -> None:
    earlier = world.old.ledger.current
    for node in world.old.nodes:
        shutil.copytree(node.db, f"{node.db}-snapshot")
    world.write(world.old, 10)
    world.play(SWITCH)
    for node in world.old.nodes:
        shutil.rmtree(node.db)
        os.rename(f"{node.db}-snapshot", node.db)
    assert "but it reached" in refuse(world, ABANDON)
    world.old.ledger.current = earlier
    start_by_hand(world, monkeypatch)
    world.old.write(b"late", [1])
    world.old.replicate()
    assert "have written 1 event to old" in refuse(world, SWITCH)
    assert "but it reached" in refuse(world, ABANDON)


def test_one_whole_old_log_is_not_enough_if_the_others_could_elect_without_it(world: Migration) -> None:
    for node in world.old.nodes[1:]:
        shutil.copytree(node.db, f"{node.db}-snapshot")
    world.write(world.old, 10)
    world.play(SWITCH)
    for node in world.old.nodes[1:]:
        shutil.rmtree(node.db)
        os.rename(f"{node.db}-snapshot", node.db)
    assert "but it reached" in refuse(world, ABANDON)


def test_a_reinstalled_new_host_starts_only_after_the_election(world: Migration) -> None:
    def reinstall(host: str) -> None:
        shutil.rmtree(world.nodes[host].db)
        os.mkdir(world.nodes[host].db)
        os.remove(world.nodes[host].config + record.SUFFIX)

    world.play(SWITCH)
    world.write(world.new)
    assert "abandon on new3" in world.list_tasks(ABANDON)
    reinstall("new1")
    tasks = world.list_tasks(SWITCH)
    assert "elect on new1" in tasks
    assert not world.nodes["new1"].runs
    list(tasks)
    world.check_serves(NEW)
    assert "abandon on new3" in world.list_tasks(ABANDON)
    reinstall("new1")
    reinstall("new2")
    assert "too few nodes of new have their data" in refuse(world, SWITCH)


def test_a_return_fails_while_projections_are_faulted(world: Migration) -> None:
    world.play(SWITCH)
    world.are_projections_faulted = True
    with pytest.raises(ServiceError, match="Faulted/Initial") as failure:
        world.play(BACK)
    stop, start, again = failure.value.remedies[0].commands
    assert stop == Playbook("stop", {"eventstore_inventory_group": OLD, "stop_cluster": OLD})
    assert start == Playbook("start", {"eventstore_inventory_group": OLD})
    world.are_projections_faulted = False
    reach(world, OLD, read_command(again, BACK))


def test_no_advice_skips_the_count_of_new_events(world: Migration) -> None:
    world.play(SWITCH)
    world.new.write(b"late", [1])
    world.new.replicate()
    (corrected,) = attempt(world, SWITCH._replace(is_back=True)) or []
    said = refuse(world, corrected)
    assert "have written 1 event to new" in said
    assert "Stop every consumer" in said
    lose(world, "new1", "new2")
    assert "have written 1 event to new" in refuse(world, BACK._replace(lost=["new1", "new2"]))


@pytest.mark.parametrize("then", [NEW, OLD])
@pytest.mark.parametrize("moment", ["rollback hold on new3", "rollback abandon on new1", "rollback resume on old2"])
def test_a_rollback_that_is_killed(world: Migration, moment: str, then: str) -> None:
    world.break_host("new3", EXITS)
    world.meanwhile["start"] = lambda: world.break_host("new2", DISK_FULL)  # so that its copy is not sealed
    assert moment in world.list_tasks(SWITCH)
    world.repair_hosts()
    world.reboot()
    reach(world, then)


def test_a_run_that_has_lost_its_holds_does_not_roll_back_the_other_run(world: Migration) -> None:
    first, second = world.list_tasks(SWITCH), world.list_tasks(SWITCH)
    assert "approve on old1" in first
    assert "complete on new3" in second
    with pytest.raises(Refusal, match="migration-unfinished"):
        list(first)
    list(second)
    world.check_serves(NEW)


@pytest.mark.parametrize("then", [NEW, OLD])
@pytest.mark.parametrize("step", ["index", "stop", "start", "finish", "abandon", "finish_return"])
def test_each_phase_with_the_holds_of_release_2_10(tmp_path: Path, step: str, then: str) -> None:
    with begin(tmp_path, writes=1, size=1) as world:
        named, world.identity = world.identity, holds.Migration(NEW, OLD)
        tasks = itertools.chain(world.list_tasks(SWITCH), world.list_tasks(BACK))
        assert step in (task.split()[0] for task in tasks)
        world.identity = named
        reach(world, then)
        if then == NEW:
            assert world.describe(world.old.nodes[0]).migration == named._replace(addresses=tuple(named.addresses))


def test_a_repeated_return_that_fails_counts_what_the_old_cluster_has_taken_since_the_first(world: Migration) -> None:
    world.play(SWITCH)
    world.write(world.new)
    assert "resume on old3" in world.list_tasks(ABANDON)
    world.write(world.old)
    assert "stop on old3" in world.list_tasks(SWITCH._replace(accepted=[OLD_EVENTS]))
    world.meanwhile["abandon"] = lambda: world.break_host("new3", DISK_FULL)
    assert "to old, which new does not have" in fail(world, BACK)
    assert not world.new.running


def test_the_events_of_a_node_that_runs_in_spite_of_its_hold_are_counted_after_its_stop(world: Migration) -> None:
    world.play(SWITCH)
    for node in world.new.nodes:
        holds.acquire(node.config, holds.MIGRATE, "a killed run", arguments=world.identity.to_arguments())
    world.meanwhile["hold"] = lambda: world.write(world.new)
    assert "to new, which old does not have" in fail(world, BACK)
    assert not world.old.running


def test_a_rollback_starts_the_other_old_nodes_if_one_cannot_be_taken_over(world: Migration) -> None:
    world.meanwhile["complete"] = lambda: world.faults.update(new1=DISK_FULL, old2=DISK_FULL)
    assert "migration-rolled-back" in fail(world, SWITCH)
    assert [node.runs for node in world.old.nodes] == [True, False, True]


def test_a_failure_on_a_lost_host_does_not_hide_one_on_another_host(world: Migration) -> None:
    world.meanwhile["start"] = lambda: world.faults.update(new2=EXITS, new3=EXITS)
    assert "migration-rolled-back" in fail(world, SWITCH._replace(lost=["new3"]))
    assert world.list_serving() == [OLD]


@pytest.mark.parametrize(("moment", "phase"), [("elect on new1", record.STARTED), ("finish on new3", record.FINISHED)])
def test_a_switch_takes_back_the_record_of_a_return_before_it_starts_a_node(
    world: Migration, moment: str, phase: str
) -> None:
    assert moment in world.list_tasks(SWITCH)
    assert "abandon on new3" in world.list_tasks(BACK)
    tasks = world.list_tasks(SWITCH)
    assert "start on new1" in tasks
    assert record.find_phase(filter(None, [record.read(world.new.nodes[0].config)])) == phase
    list(tasks)
    assert "What to do for the applications now:" in world.lines


def test_a_finished_switch_is_not_undone_when_its_nodes_fail_to_start_again(world: Migration) -> None:
    world.play(SWITCH)
    for node in world.new.nodes:
        world.new.stop(node)
    world.new.settle()
    break_all(world, world.new, EXITS)
    assert "migration-unfinished" in fail(world, SWITCH)
    assert not world.old.running


def test_a_run_that_has_lost_a_hold_takes_no_step_of_a_rollback(world: Migration) -> None:
    world.meanwhile["complete"] = lambda: holds.acquire(
        world.new.nodes[0].config, holds.MIGRATE, "another run", arguments=world.identity.to_arguments()
    )
    assert "not rolled back, because another run has taken over the nodes" in fail(world, SWITCH)
    assert not world.old.running
