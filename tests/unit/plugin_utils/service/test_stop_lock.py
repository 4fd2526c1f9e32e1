# SPDX-License-Identifier: GPL-3.0-or-later
"""A long job waits for the stops of its controller, and they wait for it. Between stops: test_turns.py."""

from __future__ import annotations

import fcntl
import threading
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import HostAction, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import stop_lock

CLUSTER = {"name": "orders"}


class Scavenge(stop_lock.ExclusiveAction):
    work = "scavenge"

    def describe(self, _result: object) -> list[str]:
        return ["done"]


@pytest.fixture
def lock(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    settings = SimpleNamespace(get_config_value=lambda _name: tmp_path / "home")
    monkeypatch.setattr(stop_lock, "constants", SimpleNamespace(config=settings))
    monkeypatch.setattr(stop_lock, "identify_play", lambda: "ann")
    return tmp_path / "home/eventstore.cluster/orders.lock"


def keeps_all_waiting(lock: Path) -> bool:
    try:
        with lock.open() as stream:
            fcntl.flock(stream, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


@pytest.mark.parametrize("way", ["run_on_posix", "run_on_windows"])
def test_a_job_holds_the_lock_but_a_dry_run_and_a_cancellation_do_not(
    lock: Path, monkeypatch: pytest.MonkeyPatch, way: str
) -> None:
    def run(*, check: bool = False, **arguments: object) -> dict[str, t.Any]:
        action = Scavenge(SimpleNamespace(args=arguments, check_mode=check), None, None, None, None, None)
        action.variables = {"inventory_hostname": "es1"}
        return {**getattr(action, way)(), **arguments}

    monkeypatch.setattr(HostAction, way, lambda _action: {"locked": keeps_all_waiting(lock)})
    assert run(cluster=CLUSTER) == {"locked": True, "cluster": {**CLUSTER, "owner": "scavenge by ann:es1"}}
    for arguments in ({}, {"cluster": CLUSTER, "check": True}, {"cluster": CLUSTER, "state": "stopped"}):
        assert not run(**arguments)["locked"]


def test_a_stop_that_has_waited_holds_the_lock(lock: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    lock.parent.mkdir(parents=True)
    with lock.open("w") as other:
        fcntl.flock(other, fcntl.LOCK_EX)
        monkeypatch.setattr(stop_lock, "show", lambda _text: other.close())
        with stop_lock.lock_stops(CLUSTER, "ann", shared=False):
            assert (other.closed, keeps_all_waiting(lock)) == (True, True)


def test_nothing_is_stopped_without_the_lock(lock: Path) -> None:
    lock.mkdir(parents=True)
    with pytest.raises(TaskFailure, match="cannot be locked"), stop_lock.lock_stops(CLUSTER, "ann", shared=False):
        pytest.fail("the stop went ahead")


def test_endpoints_with_host_names_have_their_own_locks(lock: Path) -> None:
    with stop_lock.lock_stops({**CLUSTER, "endpoints": ["es1:2113", "es2:2113"]}, "ann", shared=False):
        assert list(map(keeps_all_waiting, lock.parent.iterdir())) == [True, True]


def test_the_leader_waits_until_the_other_hosts_of_the_run_have_ended(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stop_lock, "constants", SimpleNamespace(DEFAULT_LOCAL_TMP=tmp_path))

    def lead() -> None:
        with stop_lock.join_queue() as let_others_pass:
            let_others_pass(stop_lock.Rank.LEADER)

    leaders = [threading.Thread(target=lead) for _cluster in range(2)]
    with stop_lock.join_queue():
        for leader in leaders:
            leader.start()
            leader.join(0.2)
            assert leader.is_alive()
    for leader in leaders:
        leader.join(30)
        assert not leader.is_alive()


def test_the_hosts_of_a_run_go_by_their_rank(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stop_lock, "constants", SimpleNamespace(DEFAULT_LOCAL_TMP=tmp_path))
    ranks, order = sorted([*stop_lock.Rank] * 2), []
    joined = threading.Barrier(len(ranks))

    def go(rank: stop_lock.Rank) -> None:
        with stop_lock.join_queue() as let_others_pass:
            joined.wait(30)
            let_others_pass(rank)
            order.append(rank)

    threads = [threading.Thread(target=go, args=[rank], daemon=True) for rank in reversed(ranks)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(30)
    assert order == ranks
