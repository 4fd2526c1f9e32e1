# SPDX-License-Identifier: GPL-3.0-or-later
"""The next node is stopped only when this one is back, all others are still there, and the cluster is stable."""

from __future__ import annotations

import functools
import time
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.timeline import Watch
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.rejoin import OthersAway, RejoinWait
from tests.doubles.gossip.answers import REFUSED, cluster_of, node
from tests.doubles.waited_time import WaitedTime

DOWN = "Slave dead"


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> WaitedTime:
    return WaitedTime(monkeypatch)


@functools.cache
def see(second: str = "Slave", third: str = "Slave", first: str = "Master at=900") -> ClusterView:
    said = cluster_of(first, second, third)
    return ClusterView([node(at, REFUSED if "dead" in said[ip] else said) for at, ip in enumerate(said, start=1)], 3)


def wait(
    *sweeps: ClusterView,
    before: ClusterView | None = None,
    stopped: t.Sequence[int] = (2,),
    calm_s: float = 0,
    problem: t.Callable[[], str] = str,
    work: t.Callable[[], float] = float,
) -> dict[str, t.Any]:
    """Wait with one sweep a second, of which the last one stays, and for at most 2 s without progress."""
    rest, watch = iter(sweeps), Watch()
    watch.stop(time.monotonic())

    def look() -> ClusterView:
        cluster = next(rest, sweeps[-1])
        watch.add(cluster, time.monotonic())
        return cluster

    stop = Stop("es", tuple(frozenset({Endpoint(f"10.0.0.{number}", 2113)}) for number in stopped))
    comeback = RejoinWait(stop, (before or see()).in_sync, look, watch, stall_s=2, calm_s=calm_s)
    return comeback.wait("orders", problem, work)


def test_a_node_is_back_when_it_has_stayed_for_the_calm_time(clock: WaitedTime) -> None:
    seen = wait(see(), see(DOWN), see(), calm_s=5)
    assert (clock.now, seen["calm"], seen["watched"]["back_s"]) == (7, 5, 2)


def test_a_copy_is_waited_for_while_it_advances() -> None:
    watched = wait(*(see(f"CatchingUp at={at}") for at in (100, 100, 100, 200, 200, 200)), see())["watched"]
    assert (watched["back_s"], watched["copied_bytes"]) == (6, 800)


@pytest.mark.parametrize(
    ("states", "stopped", "seconds"),
    [
        (["CatchingUp at=100"], [2], 3),
        (["Unknown", "Unknown", "Unknown"], [2], 3),
        ([DOWN], [2, 3], 7),
        ([DOWN], [1, 2], 7),
        (["Initializing"], [2], 7),
        ([], [9], 7),
    ],
)
def test_disk_activity_is_progress_only_while_a_node_opens_its_database(
    clock: WaitedTime, states: list[str], stopped: list[int], seconds: int
) -> None:
    with pytest.raises(ServiceError, match=r"no progress for 2 s.*\[not-back]"):
        wait(see(*states), stopped=stopped, work=lambda: min(clock.now, 4))
    assert clock.now == seconds


def test_another_node_is_waited_for_if_it_was_in_sync_before() -> None:
    wait(see("Slave", DOWN), before=see("Slave", DOWN))
    with pytest.raises(ServiceError, match="n3 was in sync before the stop"):
        wait(see("Slave", DOWN))


@pytest.mark.parametrize(
    ("after", "problem", "error"),
    [
        pytest.param(see("Slave", DOWN), "", OthersAway, id="it is back"),
        pytest.param(see("Unknown", DOWN, "Master dead"), "", OthersAway, id="nobody is left to join"),
        pytest.param(see("Unknown", DOWN, "Initializing"), "", OthersAway, id="the other one opens its database"),
        pytest.param(see("Unknown", DOWN, "Unknown"), "", ServiceError, id="it could complete the quorum"),
        pytest.param(see(DOWN, DOWN, "Unknown"), "", ServiceError, id="it is silent itself"),
        pytest.param(see("CatchingUp at=1", DOWN), "", ServiceError, id="it does not catch up"),
        pytest.param(see("Slave", DOWN), "it keeps exiting", ServiceError, id="it keeps exiting"),
    ],
)
def test_whose_failure_it_is_if_another_node_is_away(after: ClusterView, problem: str, error: type) -> None:
    with pytest.raises(ServiceError, match=r"\[not-back]") as failed:
        wait(after, problem=lambda: problem)
    assert failed.type is error


def test_another_node_is_waited_for_while_it_catches_up() -> None:
    wait(*(see("Slave", f"CatchingUp at={at}") for at in (100, 100, 200, 200, 300, 300)), see())


def test_a_node_that_was_not_in_sync_before_its_restart_has_to_come_back_too() -> None:
    with pytest.raises(ServiceError, match="n2 is silent"):
        wait(see(DOWN), before=see(DOWN))


@pytest.mark.parametrize("second", [0, 3])
def test_a_node_that_keeps_exiting_ends_the_wait_at_once(clock: WaitedTime, second: int) -> None:
    with pytest.raises(ServiceError, match="restarted, but it keeps exiting"):
        wait(see(DOWN), problem=lambda: "it keeps exiting" if clock.now >= second else "")
    assert clock.now == second


def test_the_exits_of_a_node_that_is_back_are_not_examined() -> None:
    wait(see(), problem=lambda: pytest.fail("this check can stop the service"))
