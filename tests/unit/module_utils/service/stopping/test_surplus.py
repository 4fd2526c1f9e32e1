# SPDX-License-Identifier: GPL-3.0-or-later
"""No voter is stopped while another one waits for its place, in any phase of that one's start."""

from __future__ import annotations

import typing as t
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members, view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import peers, permission, surplus
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import REFUSED, cluster_of, info, ok

THREE = ("Leader", "Follower", "Follower")
ALIVE, ENDED = (
    ("Initializing", "Unknown", "PreReplica", "CatchingUp", "Clone"),
    ("DiscoverLeader dead", "Clone dead", "ShuttingDown dead"),
)


def ask(*states: str, asked: int = 3) -> list[view.View]:
    """The answers of the first nodes of a cluster of 24.10."""
    words, views = cluster_of(*states), []
    for ip, state in list(words.items())[:asked]:
        target = view.Target(Endpoint(ip, 2113), kind=view.DATABASE)
        answers = (
            (REFUSED, REFUSED) if "dead" in state else (ok(picture.modern_body(ip, words)), info(state, "24.10.4"))
        )
        views.append(view.read(target, *answers))
    return views


def stop(number: int) -> Stop:
    return Stop("es", (frozenset({Endpoint(f"10.0.0.{number}", 2113)}),), 3)


def check(views: list[view.View], going: int = 2, gone: t.Sequence[str] = (), size: int = 3) -> str:
    problem = surplus.check_stop(view.ClusterView(views, size), stop(going), (), gone)
    return f"{problem.text}. {problem.hint}" if problem else ""


@pytest.mark.parametrize("asked", [3, 4], ids=["inventory", "gossip"])
@pytest.mark.parametrize("phase", [*ALIVE, *ENDED])
def test_each_phase_of_a_fourth_voter_blocks_a_stop_but_not_its_own(phase: str, asked: int) -> None:
    views = ask(*THREE, phase, asked=asked)
    assert "10.0.0.4" in check(views)
    assert "switch off" in check(views).lower()
    assert check(views, going=4) == ""


@pytest.mark.parametrize("asked", [3, 4], ids=["inventory", "gossip"])
@pytest.mark.parametrize("entry", ["Follower dead", "Leader dead", "Unknown dead", "ReadOnlyReplica"])
def test_a_dead_entry_or_a_replica_blocks_nothing(entry: str, asked: int) -> None:
    assert check(ask(*THREE, entry, asked=asked)) == ""


def test_a_node_that_has_exited_long_ago_blocks_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    make = picture.member
    monkeypatch.setattr(picture, "member", lambda ip, words: make(ip, words, skew_s=-200 * ("dead" in words)))
    assert check(ask(*THREE, "ShuttingDown dead")) == ""


def test_it_is_enough_that_one_node_has_seen_it_exit() -> None:
    assert check([*ask(*THREE, "ShuttingDown dead")[:1], *ask(*THREE, "Unknown dead")[1:]])


def test_after_an_election_a_dead_entry_is_in_doubt_only_briefly(monkeypatch: pytest.MonkeyPatch) -> None:
    make = picture.member
    monkeypatch.setattr(picture, "member", lambda ip, words: make(ip, words, skew_s=-20 * ("dead" in words)))
    assert surplus.check_stop(view.ClusterView(ask(*THREE, "Unknown dead"), 3), stop(2), (), (), waits=True) is None


def test_up_to_5_a_clone_does_not_exit_by_itself() -> None:
    views = ask(*THREE, "Clone dead")
    legacy = [
        replace(each, gossip=replace(t.cast("members.ClusterInfo", each.gossip), is_modern=False)) for each in views
    ]
    assert check(legacy) == ""


def test_a_voter_that_the_inventory_lacks_blocks_also_if_it_has_a_place() -> None:
    views = ask(*THREE, "Follower", "Follower dead", "Follower", asked=5)
    assert "switch off 10.0.0.6" in check(views, size=5)
    assert check(views, size=5, gone=["10.0.0.6"]) == ""


def test_a_host_that_has_just_left_blocks_nothing() -> None:
    assert check(ask(*THREE, "ShuttingDown dead"), gone=["10.0.0.4"]) == ""


def test_incomplete_endpoints_do_not_say_who_belongs_to_the_cluster() -> None:
    assert check(ask(*THREE, "Follower", "Follower", asked=4), size=5) == ""


def test_a_replica_frees_no_place() -> None:
    assert check(ask(*THREE, "ReadOnlyReplica", "Clone", asked=4), going=4) == ""


def test_a_growing_cluster_has_clones() -> None:
    assert surplus.check_stop(view.ClusterView(ask(*THREE, "Clone", asked=4), 3), stop(2), [3, 5], ()) is None


@pytest.mark.parametrize(("then", "is_refused"), [("Initializing", True), ("Follower dead", False)])
@pytest.mark.parametrize("first", ["ShuttingDown dead", "Unknown dead"])
def test_a_stop_waits_to_see_whether_a_node_that_has_exited_returns(
    monkeypatch: pytest.MonkeyPatch, first: str, then: str, is_refused: bool
) -> None:
    script = [ask(*THREE, first)] * 6 + [ask(*THREE, then)]
    monkeypatch.setattr(peers.query, "ask", lambda *_asked: script.pop(0) if script[1:] else script[0])
    monkeypatch.setattr(peers.ClusterClient, "sizes", lambda *_given: {})
    monkeypatch.setattr(permission, "REST_S", 0.001)
    client = peers.ClusterClient({"name": "c", "endpoints": ["10.0.0.1:2113"], "cluster_size": 3, "wait": 0.001})
    permitted = permission.ClusterPermission(client, stop(2), hold_s=0, waits=True)
    if is_refused:
        with pytest.raises(ServiceError, match=r"switch off 10\.0\.0\.4.*\[surplus-node\]"):
            permitted.decide()
    else:
        permitted.decide()
    assert len(script) == 1


def check_several(views: list[view.View], *going: int) -> str:
    """Stop a service that has several nodes."""
    nodes = tuple(stop(number).nodes[0] for number in going)
    problem = surplus.check_stop(view.ClusterView(views, 3), Stop("es", nodes, 3), (), ())
    return problem.text if problem else ""


@pytest.mark.parametrize("place", [0, 1, 2])
@pytest.mark.parametrize("other", ["ReadOnlyReplica", "Clone"])
def test_one_voter_with_a_place_among_the_nodes_of_a_service_is_enough(place: int, other: str) -> None:
    states = [other, other, "Leader", "Follower", "Clone"]
    states.insert(place, "Follower")
    refusal = check_several(ask(*states, asked=6), 1, 2, 3)
    assert "10.0.0.6" in refusal
    assert "10.0.0.5" not in refusal


def test_nodes_that_all_have_a_place_wait_for_none() -> None:
    assert check(ask(*THREE, "Follower", asked=4)) == ""


def test_a_node_that_catches_up_in_its_own_place_is_no_surplus() -> None:
    assert check(ask("Leader", "Follower", "CatchingUp")) == ""
    assert check(ask("Leader", "Follower", "CatchingUp", "Follower dead", asked=4)) == ""


def test_a_silent_node_that_gossip_does_not_list_blocks_nothing() -> None:
    silent = view.read(view.Target(Endpoint("10.0.0.9", 2113), kind=view.DATABASE), REFUSED, REFUSED)
    assert check([*ask(*THREE), silent], gone=["10.0.0.8"]) == ""
