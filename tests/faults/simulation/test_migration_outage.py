# SPDX-License-Identifier: GPL-3.0-or-later
"""A step that hangs and a link that drops end the outage in time, and the last message is true."""

from __future__ import annotations

import itertools
import re
import shutil
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    Problem,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.activity import Usage
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import preparation, run
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import NEW, OLD
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import Wish
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import Refusal
from tests.faults.simulation import test_migration_failures
from tests.faults.simulation.migrations import (
    BACK,
    DISK_FULL,
    DISK_STALLS,
    EXITS,
    HANGS,
    LIMIT_S,
    PREPARE,
    PROJECTION,
    STALLS,
    SWITCH,
    UNREACHABLE,
    Migration,
    ModelHosts,
)
from tests.faults.simulation.test_migration import begin
from tests.faults.simulation.test_migration_failures import WISHES, attempt, fail, list_steps, reach

world = test_migration_failures.world
LINK_DROPS, LINK_IS_LOST = "link drops", "link is lost"
LONGEST_S = 240  # of waiting, which leaves a minute of the five for the work


def play(world: Migration, wish: Wish) -> tuple[str, float]:
    """Return what a run prints, and for how many seconds no cluster had a leader."""
    world.lines.clear()
    outage_s, last, was_down = 0.0, time.monotonic(), False
    try:
        for _task in world.list_tasks(wish):
            outage_s += (time.monotonic() - last) * was_down
            last, was_down = time.monotonic(), not world.list_serving()
    except Refusal as refusal:
        world.lines += (f"{problem.text}. {problem.hint}" for problem in refusal.problems)
    except (EventStoreError, ModuleFailed) as error:
        world.lines.append(str(error))
    return "\n".join(world.lines), outage_s


def survive(world: Migration, target: str, step: str, host: str, fault: str) -> None:
    if target == OLD:
        world.play(SWITCH)
    gap_s = {LINK_DROPS: 100, LINK_IS_LOST: 3600}.get(fault)
    world.meanwhile[step] = lambda: world.drop_link(gap_s) if gap_s else world.break_host(host, fault)
    said, outage_s = play(world, WISHES[target])
    print(said)
    serving = world.list_serving()
    assert outage_s <= LONGEST_S
    if fault == LINK_DROPS or (world.size > 1 and fault in STALLS):
        assert len(serving) == 1
    if not serving:
        assert "NEITHER CLUSTER TAKES WRITES" in said or "MAY BE TAKING WRITES" in said
    elif "migrate" in said and "has failed, and" in said:
        claims = ("writes go to {}", "{} takes writes", "{} MAY BE TAKING WRITES")
        assert any(claim.format(serving[0]) in said for claim in claims)
    world.repair_hosts()
    world.check()
    for printed in attempt(world, WISHES[target]) or ():
        attempt(world, printed)
    world.check_serves(target)


@pytest.mark.parametrize("stride", [11, pytest.param(1, marks=pytest.mark.slow)])
@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("target", [NEW, OLD])
def test_any_hang_or_gap_in_any_step(tmp_path: Path, target: str, size: int, stride: int) -> None:
    steps = list(dict.fromkeys(list_steps(tmp_path / "count", target)))
    faults = [*itertools.product(["old1", "new1"], STALLS), ("", LINK_DROPS), ("", LINK_IS_LOST)]
    cases = list(itertools.product(steps[steps.index("approve") :], faults))
    for number, (step, (host, fault)) in enumerate(cases[::stride]):
        print(step, host, fault)
        with begin(tmp_path / "case", seed=number, writes=2, size=size) as world:
            survive(world, target, step, host, fault)
        shutil.rmtree(tmp_path / "case")


@pytest.mark.parametrize("fault", STALLS)
def test_a_copy_that_hangs_is_rolled_back_and_the_wait_says_so(world: Migration, fault: str) -> None:
    world.meanwhile["complete"] = lambda: world.break_host("new3", fault)
    said, outage_s = play(world, SWITCH)
    world.check_serves(OLD)
    assert LIMIT_S <= outage_s < 2 * LIMIT_S
    assert said.index("continue it with `ansible-playbook") < said.index("No cluster takes writes")
    assert said.count("continue it with") == 1
    assert "To finish the rollback when all hosts work again" in said
    assert "was rolled back: old takes writes" in said
    assert "may still go on, when new3 can work again" in said
    assert "eventstore_service_timeout=1800" in said


@pytest.mark.parametrize("target", [NEW, OLD])
def test_a_start_that_hangs_cannot_release_its_node_after_the_rollback(tmp_path: Path, target: str) -> None:
    with begin(tmp_path, writes=1, size=1) as world:
        if target == OLD:
            world.play(SWITCH)
        (former,) = world.list_serving() if target == OLD else [OLD]
        world.meanwhile[f"start of {target}1 hangs"] = lambda: None
        said = fail(world, WISHES[target])
        assert f"{former} is stopped, so clients cannot write unless {target} has a leader" in said
        world.repair_hosts()
        world.check_serves(former)


def test_a_start_that_hangs_prevents_the_rollback_if_its_node_cannot_be_held_again(tmp_path: Path) -> None:
    with begin(tmp_path, writes=1, size=1) as world:
        world.meanwhile["start of new1 hangs"] = lambda: world.break_host("new1", DISK_STALLS)
        assert "new MAY BE TAKING WRITES" in fail(world, SWITCH)
        assert not world.old.running
        world.repair_hosts()
        assert world.list_serving() == [NEW]


@pytest.mark.parametrize(("gap_s", "serving"), [(115, [OLD]), (130, [])])
def test_the_rollback_waits_two_minutes_for_the_link(world: Migration, gap_s: int, serving: list[str]) -> None:
    world.meanwhile["complete"] = lambda: world.drop_link(gap_s)
    said = fail(world, SWITCH)
    assert world.list_serving() == serving
    assert ("old2 does not answer" in said, "NEITHER CLUSTER TAKES WRITES" in said) == (not serving, not serving)
    assert ("new2 does not answer" in said) == (not serving)


@pytest.mark.parametrize("host", ["old3", "new3"])
def test_the_rollback_does_not_wait_for_a_host_that_it_can_do_without(world: Migration, host: str) -> None:
    world.meanwhile["stop"] = lambda: world.break_host(host, UNREACHABLE)
    said, outage_s = play(world, SWITCH)
    assert (world.list_serving(), outage_s < 10) == ([OLD], True)
    assert f"{host} does not answer" in said


def test_a_cluster_that_cannot_be_seen_is_not_called_down(world: Migration) -> None:
    world.meanwhile["elect"] = lambda: world.drop_link(3600)
    said = fail(world, SWITCH)
    assert world.list_serving() == [NEW]
    assert "has failed, and new MAY BE TAKING WRITES." in said
    assert "Start no node by hand" in said


def test_nodes_that_a_failed_start_has_left_running_are_not_called_down(tmp_path: Path) -> None:
    with begin(tmp_path, writes=1, size=1) as world:
        world.break_host("new1", EXITS)
        world.meanwhile["old1 answers late"] = lambda: world.drop_link(3600)
        assert "has failed, and old MAY BE TAKING WRITES." in fail(world, SWITCH)
        assert world.list_serving() == [OLD]


def test_an_old_host_that_hangs_does_not_end_the_wait_for_nodes_that_open(world: Migration) -> None:
    world.play(SWITCH)
    world.meanwhile = {"old is late": lambda: world.break_host("old2", HANGS), "opening": lambda: None}
    play(world, BACK)
    assert not any("Wait for a leader" in line for line in world.lines)
    assert world.list_serving() == [OLD]


@pytest.mark.parametrize("fault", [UNREACHABLE, HANGS])
def test_a_switch_that_stays_on_the_new_cluster_says_what_is_left(world: Migration, fault: str) -> None:
    world.meanwhile["start"] = lambda: world.break_host("new3", fault)
    said = fail(world, SWITCH)
    assert "has failed, and writes go to new." in said
    assert f"has not enabled them on new: {PROJECTION}" in said
    assert "new has the old users and passwords" in said
    assert "What to do for the applications now" in said
    commands = [line for line in said.partition("writes go to new")[2].splitlines() if "ansible-playbook" in line]
    assert [line.count("ansible-playbook") for line in commands] == [1] * 4
    assert "lost=new3" in commands[0]
    world.play(SWITCH._replace(lost=["new3"]))
    assert not world.paused[NEW]


@pytest.mark.parametrize("failing", ["set_users", "enable_projections", "finish"])
def test_a_failure_after_the_election_says_what_is_left(world: Migration, failing: str) -> None:
    with mock.patch.object(run.Run if failing == "finish" else ModelHosts, failing, side_effect=ServiceError("gone")):
        said, _outage_s = play(world, SWITCH)
    assert "new has a leader, and old stays down, but this run has not finished" in said
    assert ("has the old users" in said, PROJECTION in said) == (failing == "set_users", failing != "finish")
    assert "To finish it: `ansible-playbook eventstore.cluster.migrate -e stop_cluster=old" in said
    reach(world, NEW)


def test_an_old_node_that_has_just_opened_its_database_gets_the_time_of_an_election(world: Migration) -> None:
    world.play(SWITCH)
    world.meanwhile["opening"] = lambda: None
    with mock.patch.object(run.Run, "elect", side_effect=[ServiceError("no leader"), ServiceError("no leader"), False]):
        world.play(BACK)
    world.check_serves(OLD)


def count_up(step: Usage) -> t.Callable[[], Usage]:
    return (Usage(number * step.steps, number * step.cpu_s) for number in itertools.count()).__next__


@pytest.mark.parametrize(
    ("measure", "waits", "live"),
    [
        (count_up(Usage(steps=1)), 41, OLD),
        (Usage, 1, NEW),
        (count_up(Usage(cpu_s=20)), 3, NEW),
        (lambda: None, 30, NEW),
    ],
    ids=["works", "hangs", "spins", "unknown"],
)
def test_the_way_back_waits_for_an_old_node_only_while_it_works_on_opening(
    tmp_path: Path, measure: t.Callable[[], Usage | None], waits: int, live: str
) -> None:
    with begin(tmp_path, writes=1, size=1) as world:
        world.play(SWITCH)
        world.measure_old_node, elections = measure, []

        def elect(step: run.Run) -> bool:
            if step._wish.is_back:
                elections.append(1)
                if len(elections) <= 40:
                    world.meanwhile["opening"] = lambda: None
                    raise ServiceError("no leader")
            return real(step)

        real = run.Run.elect
        with mock.patch.object(run.Run, "elect", elect):
            play(world, BACK)
        assert (len(elections), world.list_serving()) == (waits, [live])


@pytest.mark.parametrize("wish", [PREPARE, SWITCH, SWITCH._replace(is_dry_run=True)], ids=["prepare", "switch", "dry"])
@pytest.mark.parametrize("hosts", [["old1"], ["old1", "old2"]])
def test_an_old_cluster_that_could_not_form_again_is_a_warning(world: Migration, wish: Wish, hosts: list[str]) -> None:
    world.obstacles[OLD] = [Problem("dns-missing", "its name leads nowhere", "", host) for host in hosts]
    tasks = world.list_tasks(wish)
    if wish is SWITCH:
        assert "estimate on new1" in tasks
        world.lines.clear()
        assert "approve on old1" in tasks
    else:
        list(tasks)
    said = "\n".join(world.lines)
    assert f"dns-missing: {', '.join(hosts)}: its name leads nowhere" in said
    assert ("a failed switch could not be rolled back" in said) == (len(hosts) > 1)
    list(tasks)
    assert world.list_serving() == [NEW if wish is SWITCH else OLD]


def test_a_preparation_warns_of_an_old_node_that_the_switch_would_not_stop(world: Migration) -> None:
    refuse = mock.Mock(side_effect=ServiceError("its program is missing"))
    stop = ModelHosts.stop_services
    with mock.patch.object(
        ModelHosts, "stop_services", lambda edge, is_trial=False: (refuse if is_trial else stop)(edge)
    ):
        assert "a switch would refuse to stop old2: its program is missing" in play(world, PREPARE)[0]
        assert play(world, SWITCH)[0].endswith("its program is missing")
    assert [node.starts for node in world.old.nodes] == [1] * 3


def test_the_traffic_through_the_controller_is_told_before_the_copy(world: Migration) -> None:
    def read_traffic() -> float:
        world.lines.clear()
        tasks = world.list_tasks(PREPARE)
        assert "greet on new1" in tasks
        found = re.search(r"About ([\d.]+) (B|KiB|bytes) will pass through this controller", "\n".join(world.lines))
        world.sent = 0
        list(tasks)
        return float(found[1]) * (1024 if found[2] == "KiB" else 1) if found else 0

    world.write(world.old, 20)
    assert read_traffic() == pytest.approx(3 * world.sent, rel=0.1)
    assert read_traffic() == 0
    world.write(world.old, 10)
    assert read_traffic() == pytest.approx(3 * world.sent, rel=0.25)


@pytest.mark.parametrize(("writes", "rounds"), [([40, 20, 10, 0], 3), ([20, 30, 0], 1), ([1], 0)])
def test_a_switch_catches_up_for_as_long_as_that_helps(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, writes: list[int], rounds: int
) -> None:
    monkeypatch.setattr(preparation, "CATCH_UP_BYTES", 3000)
    with begin(tmp_path, writes=1, size=1) as world:
        tasks, coming, build = world.list_tasks(SWITCH), iter(writes), run.Run._build_index
        assert "rehearse on new1" in tasks
        world.write(world.old, next(coming))

        def build_while_clients_write(step: t.Any) -> bool:
            step._hosts.has_let_servers_work = True
            world.write(world.old, next(coming))
            return build(step)

        monkeypatch.setattr(run.Run, "_build_index", build_while_clients_write)
        assert "estimate on new1" in tasks
        assert len(list(coming)) == len(writes) - 1 - rounds
        assert world.lines[-1].startswith("Left to copy: 0 ") == (rounds == 3)
        list(tasks)
        world.check_serves(NEW)


def test_a_rollback_stops_no_cluster_if_it_cannot_take_over_the_other(world: Migration) -> None:
    world.meanwhile["new is late"] = lambda: world.faults.update(old1=DISK_FULL, old2=DISK_FULL)
    assert "writes go to new" in fail(world, SWITCH)
    assert world.list_serving() == [NEW]


def test_the_checks_of_a_run_that_finds_both_clusters_down_have_a_time_limit(world: Migration) -> None:
    world.play(SWITCH)
    assert "hold on new3" in world.list_tasks(BACK)
    world.meanwhile["read_old"] = lambda: world.break_host("old2", HANGS)
    assert play(world, BACK)[0] == "No cluster takes writes\nit has made no progress"
