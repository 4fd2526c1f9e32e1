# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock of a controller: stops that keep the quorum take turns, those that may lose it do so together."""

from __future__ import annotations

import contextlib
import queue
import threading

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import restart_progress, stop_lock, switchover
from tests.doubles.gossip.answers import HEALTHY, REFUSED, node

CLUSTER = {"name": "cluster1", "endpoints": ["10.0.0.1:2113", "10.0.0.2:2113", "10.0.0.3:2113"]}


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    monkeypatch.setattr(constants.config, "get_config_value", lambda _name: str(tmp_path))
    monkeypatch.setattr(stop_lock, "_SIGNED_S", 0.0)
    return tmp_path


def test_the_file_of_a_lock_names_its_owner(home):
    for owner in ("alice@a:1:node11", "alice@a:1:node2"):
        with stop_lock.lock_stops(CLUSTER, owner, shared=False):
            assert {path.read_text() for path in home.glob("*/*.lock")} == {f"{owner}\n"}


def given(name, *endpoints):
    return {"name": name, "endpoints": list(endpoints)}


ONE, TWO, THREE = ({"address": f"10.0.0.{number}:2113", "kind": "database"} for number in (1, 2, 3))


@pytest.mark.parametrize(
    ("first", "second", "meet"),
    [
        pytest.param(given("c", ONE, TWO), given("c", TWO, ONE), True, id="another order"),
        pytest.param(given("c", ONE, TWO), given("c", TWO, THREE), True, id="while it grows"),
        pytest.param(given("c", ONE), given("c", "10.0.0.1:2113"), True, id="written otherwise"),
        pytest.param(given("c", ONE), given("c", TWO), False, id="everybody calls it like this"),
        pytest.param(given("c", ONE), given("c", "10.0.0.1:2123"), False, id="another port"),
        pytest.param(given("c", ONE), given("d", ONE), True, id="a handler has another name for it"),
        pytest.param(given("c"), {"name": "c"}, True, id="without endpoints the name"),
        pytest.param(given("a/../b"), given("a/../b", "x"), True, id="what the module will refuse"),
    ],
)
def test_who_meets_at_a_lock(home, first, second, meet, monkeypatch):
    class WaitsError(Exception):
        pass

    def told(text):
        assert text.startswith(f"waiting for another stop in {second['name']}: alice (")
        raise WaitsError

    monkeypatch.setattr(stop_lock, "show", told)
    with stop_lock.lock_stops(first, "alice", shared=False):
        expected = pytest.raises(WaitsError) if meet else contextlib.nullcontext()
        with expected, stop_lock.lock_stops(second, "bob", shared=False):
            pass
    assert all(path.parent == home / "eventstore.cluster" for path in home.rglob("*.lock"))


def test_two_that_have_some_endpoints_in_common_do_not_wait_for_each_other():
    """Both take their locks in the same order, whatever the order in which they name them."""
    began = threading.Barrier(2)

    def stop(*endpoints):
        for _time in range(50):
            began.wait(10)
            with stop_lock.lock_stops(given("c", *endpoints), "x", shared=False):
                pass

    threads = [threading.Thread(target=stop, args=endpoints) for endpoints in ((THREE, ONE, TWO), (TWO, THREE, ONE))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(20)
    assert not any(thread.is_alive() for thread in threads)


@pytest.mark.parametrize(
    ("first", "second", "waits"),
    [(False, False, True), (True, False, True), (False, True, True), (True, True, False)],
)
def test_who_waits_for_whom(first, second, waits, monkeypatch):
    waiting, inside = threading.Event(), threading.Event()
    monkeypatch.setattr(stop_lock, "show", lambda _text: waiting.set())

    def other():
        with stop_lock.lock_stops(CLUSTER, "bob", shared=second):
            inside.set()

    thread = threading.Thread(target=other)
    with stop_lock.lock_stops(CLUSTER, "alice", shared=first):
        thread.start()
        assert (waiting if waits else inside).wait(10)
        assert inside.is_set() != waits
    thread.join(10)
    assert inside.is_set()
    assert waiting.is_set() == waits


@pytest.mark.parametrize("size", [3, "3", None])  # a template gives a text, up to ansible-core 2.18
def test_meanwhile_it_is_told_who_is_not_in_sync(size, monkeypatch):
    said = queue.Queue()
    monkeypatch.setattr(restart_progress, "PROGRESS_INTERVAL_S", 0.01)
    monkeypatch.setattr(restart_progress, "show", said.put)
    views = [node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED)]
    monkeypatch.setattr(restart_progress.query, "ask", lambda *_asked: views)
    given = {"endpoints": [f"10.0.0.{number}:2113" for number in (1, 2, 3)], "cluster_size": size}
    with restart_progress.show_progress(given, "node1"):
        assert said.get(timeout=10) == "While node1 restarts: n3 is not up yet"


@pytest.mark.parametrize("given", [{"endpoints": ["x"]}, {"endpoints": ["10.0.0.1:1"], "cluster_size": "three"}])
def test_what_cannot_be_asked_is_left_to_the_module(given, monkeypatch):
    monkeypatch.setattr(restart_progress, "PROGRESS_INTERVAL_S", 0.0)
    monkeypatch.setattr(threading, "Thread", None)
    with restart_progress.show_progress(given, "node1"):
        pass


@pytest.mark.parametrize(
    ("result", "has_ended", "warns"),
    [
        ({"changed": True}, True, True),
        ({"changed": False}, False, False),
        ({"failed": True}, False, False),
        ({"failed": True}, True, True),
    ],
)
def test_the_cost_of_no_switchover_is_told_only_of_a_leader_that_was_stopped(result, has_ended, warns):
    assert switchover.HandedOver((), "the cost", lambda: has_ended).after(result) == ["the cost"] * warns
