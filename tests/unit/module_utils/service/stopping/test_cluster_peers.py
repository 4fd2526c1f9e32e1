# SPDX-License-Identifier: GPL-3.0-or-later
"""The option cluster grants only what was typed, and each node counts by the ClusterSize with which it runs."""

from __future__ import annotations

import contextlib
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import conditions, peers
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, node, ok, status
from tests.doubles.service_tasks import make_client

KEYS = [Endpoint(f"10.0.0.{number}", 2113) for number in (1, 2, 3)]
TEXTS = {name: f"the {name}" for name in ("break_lease", "owner", "hold_limit", "hold_owner")}
TEXTS |= {"override": "orders", "new": "orders"}


def test_options_that_are_not_set_grant_nothing() -> None:
    made = make_client({"name": "orders"})
    assert {getattr(made, name) for name in TEXTS} == {""}
    assert (made.targets, made.size, made.whole, made.release_hold) == ([], 0, False, False)
    assert (made.data, made.starting, made.corrupt, made.hold_arguments) == ({}, (), (), {})


def test_each_option_is_read() -> None:
    plain = {**TEXTS, "name": "orders", "starting": ["es1"], "corrupt": ["es2/db"], "whole": True, "release_hold": True}
    times = {"settle": 1, "wait": 2, "stall": 3, "calm": 4}
    made = make_client({**plain, **times, "data": {"es1/db": True}, "hold_arguments": {"a": "0"}})
    assert {name: getattr(made, name) for name in plain} == plain
    assert (made.settle_s, made.wait_s, made.stall_s, made.calm_s) == (1, 2, 3, 4)
    assert (list(made.data), made.hold_arguments) == (["es1/db"], {"a": "0"})


@pytest.mark.parametrize(
    ("option", "value"),
    [("override", "order"), ("new", "true"), ("wait", -1), ("stall", float("inf")), ("calm", float("nan"))],
)
def test_another_name_and_an_impossible_time_are_refused(option: str, value: object) -> None:
    with pytest.raises(ServiceError, match=option):
        make_client({"name": "orders", option: value})


def test_a_sweep_counts_by_the_size_of_the_caller_then_by_that_of_the_option(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(peers.query, "ask", lambda *_asked: [])
    sized = make_client({"name": "orders", "cluster_size": 3})
    assert (sized.sweep(5).cluster_size, sized.sweep().cluster_size) == (5, 3)
    assert not make_client({"name": "orders"}).sweep().size_is_given


def test_only_managers_are_asked_for_the_lease_and_at_their_internal_address(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(peers, "LeaseClient", lambda managers, owner, **_words: [owner, *map(str, managers)])
    endpoints = [
        "es1:2113",
        {"kind": "manager", "address": "es1:30778", "internal": "es1:30777"},
        {"kind": "manager", "address": "es2:30778"},
    ]
    managed = make_client({"name": "orders", "owner": "ann", "endpoints": endpoints})
    assert managed.make_lease_client() == ["ann", "es1:30777", "es2:30778"]
    assert make_client({"name": "orders", "endpoints": endpoints[:1]}).make_lease_client() is None


def test_the_certificate_of_a_node_is_loaded_only_with_tls(monkeypatch: pytest.MonkeyPatch) -> None:
    load = Mock(side_effect=OSError)
    monkeypatch.setattr(peers.loading, "load_identity", load)
    monkeypatch.setattr(peers.query, "build_sweeper", lambda trust: SimpleNamespace(tls=trust))
    for trust in (None, "the context"):
        make_client({"name": "orders", "tls": trust}).introduce(("node.crt", "node.key", ""))
    load.assert_called_once_with("the context", "node.crt", "node.key", "")


def see(third: str = "Follower") -> view.ClusterView:
    said = cluster_of("Leader", "Follower", third)
    bodies = [REFUSED if "dead" in said[ip] else ok(picture.modern_body(ip, said)) for ip in said]
    return view.ClusterView([view.read(view.Target(key), body, None) for key, body in zip(KEYS, bodies)], 3)


def size(count: int) -> object:
    return ok([{"name": "NodePriority", "value": "9"}, {"name": "ClusterSize", "value": str(count)}])


@pytest.fixture
def options(monkeypatch: pytest.MonkeyPatch) -> dict[Endpoint, object]:
    """What each node answers when it is asked for its options."""
    answers = dict.fromkeys(KEYS, size(5))
    sweeper = SimpleNamespace(sweep=lambda requests, **_more: [answers[address] for address in requests])
    monkeypatch.setattr(peers, "Request", lambda address, *_more: address)
    monkeypatch.setattr(peers, "Sweeper", lambda _access: contextlib.nullcontext(sweeper))
    return answers


def test_a_node_is_asked_for_its_size_again_after_silence_a_restart_or_an_introduction(
    options: dict[Endpoint, object],
) -> None:
    made, before, restarted = make_client({"name": "orders"}), see(), see("Follower start=2")
    options.update(zip(KEYS, [status(401), REFUSED, size(3)]))
    assert made.sizes(before) == {KEYS[2]: 3}
    options.update(dict.fromkeys(KEYS, size(5)))
    assert made.sizes(before) == {KEYS[1]: 5, KEYS[2]: 3}
    assert made.sizes(restarted) == {KEYS[1]: 5, KEYS[2]: 5}
    made.introduce(("node.crt", "node.key", ""))
    assert made.sizes(see("Follower dead")) == {KEYS[0]: 5, KEYS[1]: 5}
    assert make_client({"name": "orders"}).sizes(view.ClusterView([node(1, HEALTHY)], 3)) == {}  # up to 5.x


@pytest.mark.usefixtures("options")
def test_a_stop_is_refused_by_the_size_with_which_the_nodes_run() -> None:
    (problem,) = make_client({"name": "orders"}).refusals([see()], conditions.Stop("es", (frozenset(KEYS[2:]),)))
    assert problem.code == "no-majority"


def test_a_long_stop_is_refused_while_any_other_node_is_away(options: dict[Endpoint, object]) -> None:
    silent = view.read(view.Target(Endpoint("10.0.0.4", 2113)), REFUSED, None)
    cluster, stop = view.ClusterView([*see().views, silent], 3), conditions.Stop("es", (frozenset(KEYS[2:]),))
    options.update(dict.fromkeys(KEYS, size(3)))
    for whole, codes in ((False, []), (True, ["others-away"])):
        problems = make_client({"name": "orders", "whole": whole}).refusals([cluster], stop)
        assert [problem.code for problem in problems] == codes
