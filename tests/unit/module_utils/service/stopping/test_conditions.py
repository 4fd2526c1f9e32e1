# SPDX-License-Identifier: GPL-3.0-or-later
"""The guard says no for each reason by itself, and a guard that lacks any of its conditions says yes to one of them."""

from __future__ import annotations

import dataclasses
import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members, membership, view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import check_surplus
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import conditions
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import AWAY, FROZEN, HEALTHY, REFUSED, cluster_of, info, manager, node, ok

FIVE = cluster_of("Master", "Slave", "Slave", "Slave", "Slave")
REPLICA = {**cluster_of("Leader", "Follower", "Follower"), "10.0.0.4": "ReadOnlyReplica"}
LEADERLESS = {**cluster_of("Unknown", "Follower dead", "Follower dead"), "10.0.0.4": "ReadOnlyLeaderless"}
ANOTHER = {"10.0.0.7": "Slave", "10.0.0.8": "Master", "10.0.0.9": "Slave"}


def cluster(*views: view.View, size: int = 3) -> view.ClusterView:
    return view.ClusterView(views, size)


def all_say(words: dict[str, str], size: int = 3) -> view.ClusterView:
    """Everybody answers, and the same."""
    return cluster(
        *(node(number, words) for number, text in enumerate(words.values(), start=1) if "dead" not in text), size=size
    )


def stop(*numbers: int) -> conditions.Stop:
    return conditions.Stop("es-cluster1", tuple(frozenset({Endpoint(f"10.0.0.{number}", 2112)}) for number in numbers))


def codes(history: list[view.ClusterView], going: conditions.Stop) -> set[str]:
    return {problem.code for problem in conditions.find_refusals(history, going)}


def with_epoch(number: int, words: dict[str, str], epoch: int) -> view.View:
    """The view of a node in whose gossip the epoch has this number."""
    return _changed(number, words, lambda member: dataclasses.replace(member, epoch_number=epoch))


def _changed(number: int, words: dict[str, str], change: object) -> view.View:
    said = picture.picture(f"10.0.0.{number}:2112", words)
    other = dataclasses.replace(said, members=tuple(map(change, said.members)))
    return node(number, ok(json.dumps(membership.render(other)).encode()), words[f"10.0.0.{number}"])


def restarted(words: dict[str, str], ip: str) -> view.ClusterView:
    """The same cluster, in which one node is another instance."""

    def change(member: members.Member) -> members.Member:
        return (
            dataclasses.replace(member, instance_id="0" * 8 + member.instance_id[8:])
            if member.key.host == ip
            else member
        )

    return cluster(*(_changed(number, words, change) for number in (1, 2, 3)))


BETWEEN_STATES = cluster(
    node(1, HEALTHY), node(2, HEALTHY, "Master"), node(3, HEALTHY)
)  # n2's /info is ahead of its gossip

# What is refused, for these reasons and no other.
REFUSED_CASES = {
    "the service belongs to another cluster": ([all_say(HEALTHY)], stop(9), {"not-a-member"}),
    "one of two nodes of a manager is none of the endpoints": (
        [all_say(FIVE, 5)],
        stop(2, 9),
        {"not-a-member"},
    ),
    "a node whose address cannot be seen": ([all_say(HEALTHY)], conditions.Stop("x", (frozenset(),)), {"not-a-member"}),
    "one of two voting nodes, next to a read-only replica": (
        [cluster(node(1, REPLICA), node(2, REPLICA), node(3, REFUSED), node(4, REPLICA))],
        stop(2),
        {"no-majority"},
    ),
    "a voting node together with a replica": (
        [cluster(node(1, REPLICA), node(2, REPLICA), node(3, REFUSED), node(4, REPLICA))],
        stop(2, 4),
        {"no-majority"},
    ),
    "a replica together with a later voting node": (
        [all_say(cluster_of("ReadOnlyReplica", "Master", "Slave", "Slave dead"))],
        stop(1, 3),
        {"no-majority"},
    ),
    "two leaders": (
        [cluster(node(1, HEALTHY), node(2, cluster_of("Slave", "Master", "Slave")), node(3, HEALTHY))],
        stop(3),
        {"no-one-master", "disagree", "no-majority"},
    ),
    "a node is between two states": ([BETWEEN_STATES], stop(3), {"no-one-master", "disagree", "no-majority"}),
    "an election": (
        [all_say(cluster_of("Master dead", "PreReplica", "Unknown"))],
        stop(2),
        {"no-one-master", "disagree", "no-majority"},
    ),
    "the views differ on a state": (
        [cluster(*(node(n, FIVE) for n in (1, 2, 3, 4)), node(5, {**FIVE, "10.0.0.4": "CatchingUp"}), size=5)],
        stop(2),
        {"disagree"},
    ),
    "a manager still sees another picture": (
        [cluster(*(node(n, HEALTHY) for n in (1, 2, 3)), manager(1, cluster_of("Slave", "Master", "Slave")))],
        stop(2),
        {"disagree"},
    ),
    "endpoints of two clusters, a follower of the one that would do well without it": (
        [cluster(*(node(n, HEALTHY) for n in (1, 2, 3)), node(9, ANOTHER))],
        stop(9),
        {"not-a-member"},
    ),
    "endpoints of two clusters, the leader of the other one": (
        [cluster(*(node(n, HEALTHY) for n in (1, 2, 3)), node(8, ANOTHER))],
        stop(8),
        {"not-a-member"},
    ),
    "three of five are given as a cluster of three": (
        [cluster(*(node(n, FIVE) for n in (1, 2, 3)))],
        stop(2),
        {"cluster-size"},
    ),
    "cluster_size is too small": ([all_say(HEALTHY, size=1)], stop(2), {"cluster-size"}),
    "another node is down": (
        [cluster(node(1, cluster_of("Master", "Slave", "Slave dead")), node(2, cluster_of("Master", "Slave")))],
        stop(2),
        {"no-majority"},
    ),
    "another node joins": ([all_say(cluster_of("Master", "Slave", "CatchingUp"))], stop(2), {"no-majority"}),
    "another node is frozen": (
        [cluster(node(1, HEALTHY), node(2, HEALTHY), node(3, FROZEN))],
        stop(2),
        {"no-majority"},
    ),
    "another host cannot be reached": (
        [cluster(node(1, HEALTHY), node(2, HEALTHY), node(3, AWAY))],
        stop(2),
        {"no-majority"},
    ),
    "the leader, while a follower is down": (
        [cluster(node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED))],
        stop(1),
        {"no-majority"},
    ),
    "nobody answers": (
        [cluster(node(1, REFUSED), node(2, REFUSED), node(3, REFUSED))],
        stop(1),
        {"no-one-master", "disagree", "no-majority"},
    ),
    "a manager with two of three nodes": ([all_say(HEALTHY)], stop(2, 3), {"no-majority"}),
    "all endpoints": ([all_say(HEALTHY)], stop(1, 2, 3), {"no-majority"}),
    "more nodes are configured than answer": ([all_say(HEALTHY, size=5)], stop(2), {"no-majority"}),
    "a cluster of one": ([cluster(node(1, FROZEN, "Master"), size=1)], stop(1), {"no-majority"}),
    "a stuck node, while another is down": (
        [cluster(node(1, HEALTHY), node(2, FROZEN), node(3, REFUSED))],
        stop(2),
        {"no-majority"},
    ),
    "the true leader beside one that thinks so": (
        [
            cluster(
                node(1, HEALTHY), node(2, HEALTHY), node(3, cluster_of("Slave dead", "Slave dead", "Master")), size=3
            )
        ],
        stop(1),
        {"disagree", "no-majority"},
    ),
    "a follower that stays is far behind": (
        [all_say(cluster_of("Master at=99000000", "Slave at=99000000", "Slave at=100"))],
        stop(2),
        {"behind"},
    ),
    "another leader than a moment ago": (
        [all_say(HEALTHY), all_say(cluster_of("Slave", "Master", "Slave"))],
        stop(3),
        {"not-settled"},
    ),
    "another epoch than a moment ago": (
        [all_say(HEALTHY), cluster(*(with_epoch(number, HEALTHY, 2) for number in (1, 2, 3)))],
        stop(3),
        {"not-settled"},
    ),
    "a node was restarted a moment ago": ([all_say(HEALTHY), restarted(HEALTHY, "10.0.0.2")], stop(3), {"not-settled"}),
    "a node came back a moment ago": (
        [all_say(cluster_of("Master", "Slave", "CatchingUp")), all_say(HEALTHY)],
        stop(2),
        {"not-settled"},
    ),
}


PERMITTED = {
    "a read-only replica": ([all_say(REPLICA)], stop(4)),
    "a read-only replica of a cluster without quorum": (
        [cluster(node(1, LEADERLESS), node(2, REFUSED), node(3, REFUSED), node(4, LEADERLESS))],
        stop(4),
    ),
    "a node that takes itself for the only one alive": (
        [
            cluster(
                node(1, HEALTHY), node(2, HEALTHY), node(3, cluster_of("Slave dead", "Slave dead", "Master")), size=3
            )
        ],
        stop(3),
    ),
    "a follower": ([all_say(HEALTHY)] * 2, stop(2)),
    "the leader": ([all_say(HEALTHY)] * 2, stop(1)),
    "a follower that is far behind itself": (
        [all_say(cluster_of("Master at=99000000", "Slave at=99000000", "Slave at=100"))],
        stop(3),
    ),
    "one of four, while one is down": (
        [cluster(*(node(n, FIVE) for n in (1, 2, 3, 4)), node(5, REFUSED), size=5)],
        stop(2),
    ),
    "two of five at once": ([all_say(FIVE, 5)], stop(2, 3)),
    "a node that is down anyway": ([cluster(node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED))], stop(3)),
    "a frozen follower": ([cluster(node(1, HEALTHY), node(2, HEALTHY), node(3, FROZEN))], stop(3)),
    "a node that joins": ([all_say(cluster_of("Master", "Slave", "CatchingUp"))], stop(3)),
    "a node that thinks it is alone": (
        [
            cluster(
                node(1, cluster_of("Master", "Slave")),
                node(2, cluster_of("Master", "Slave")),
                node(3, FROZEN, "Master"),
            )
        ],
        stop(3),
    ),
    "a follower, while a manager is down": (
        [cluster(*(node(n, HEALTHY) for n in (1, 2, 3)), manager(1, REFUSED), manager(2, HEALTHY))],
        stop(2),
    ),
}


@pytest.mark.parametrize(("history", "going", "expected"), REFUSED_CASES.values(), ids=REFUSED_CASES.keys())
def test_what_is_refused_and_why(history, going, expected):
    assert codes(history, going) == expected
    for problem in conditions.find_refusals(history, going):
        assert problem.text
        assert problem.hint


@pytest.mark.parametrize(("history", "going"), PERMITTED.values(), ids=PERMITTED.keys())
def test_what_is_permitted(history, going):
    assert codes(history, going) == set()


@pytest.mark.parametrize("condition", conditions.CONDITIONS, ids=lambda condition: condition.__name__.strip("_"))
def test_without_any_one_condition_a_case_turns_red(condition, monkeypatch):
    """The mutation: a condition that no case needs would be dead, and one that fails would go unnoticed."""
    monkeypatch.setattr(
        conditions, "CONDITIONS", tuple(other for other in conditions.CONDITIONS if other is not condition)
    )
    wrong = [name for name, (history, going, expected) in REFUSED_CASES.items() if codes(history, going) != expected]
    assert wrong


def test_a_replica_is_checked_for_its_membership_and_not_for_the_quorum():
    assert codes([cluster(node(1, LEADERLESS), node(4, LEADERLESS))], stop(4, 9)) == {"not-a-member"}


@pytest.mark.parametrize(
    ("seen", "going", "away"),
    [
        (cluster(*(node(n, FIVE) for n in (1, 2, 3, 4)), node(5, REFUSED), size=5), 2, ["n5 is"]),
        (cluster(*(node(n, REPLICA) for n in (1, 2, 3)), node(4, REFUSED)), 2, ["n4 is"]),
        (cluster(node(1, REPLICA), node(2, REPLICA), node(3, REFUSED), node(4, REPLICA)), 4, ["n3 is"]),
        (all_say(FIVE, 5), 2, []),
        (all_say(REPLICA), 2, []),
        (all_say(REPLICA), 4, []),
    ],
)
def test_a_machine_that_is_away_for_long_is_the_only_one(seen, going, away):
    assert conditions.find_refusals([seen], stop(going)) == []
    found = conditions.find_refusals([seen], stop(going), whole=True)
    assert [problem.text.partition(" not in sync")[0] for problem in found] == away


FORGOTTEN = cluster_of("Leader", "Follower", "Follower")
FIVE_AND_REPLICA = cluster_of("Leader", "Follower", "Follower", "Follower", "Follower", "ReadOnlyReplica")


@pytest.mark.parametrize(
    ("seen", "going", "away"),
    [
        (cluster(*(node(n, FIVE) for n in (1, 2, 3, 4)), node(5, REFUSED), size=5), 2, ["n5 is"]),
        (cluster(*(node(n, FIVE_AND_REPLICA if n < 5 else REFUSED) for n in range(1, 7)), size=5), 2, ["n5 is"]),
        (cluster(*(node(n, REPLICA) for n in (1, 2, 3)), node(4, REFUSED)), 2, []),
        (cluster(*(node(n, FORGOTTEN) for n in (1, 2, 3)), node(4, REFUSED)), 2, []),
        (cluster(node(1, REPLICA), node(2, REPLICA), node(3, REFUSED), node(4, REPLICA)), 4, ["n3 is"]),
        (cluster(node(1, REPLICA), node(2, REPLICA), node(3, REFUSED), node(4, REFUSED)), 3, []),
    ],
)
def test_maintenance_needs_all_other_voters_and_no_replica(seen, going, away):
    found = conditions.find_refusals([seen], stop(going), maintenance=True)
    assert [problem.text.partition(" not in sync")[0] for problem in found] == away


@pytest.mark.parametrize(
    ("dissenter", "opinion", "expected"),
    [
        (4, {"10.0.0.2": "Follower dead"}, set()),
        (3, {"10.0.0.4": "ReadOnlyReplica dead"}, set()),
        (3, {"10.0.0.2": "Follower dead"}, {"disagree"}),
    ],
)
def test_only_the_voters_must_agree_and_only_on_voters(
    dissenter: int, opinion: dict[str, str], expected: set[str]
) -> None:
    seen = cluster(*(node(number, REPLICA | opinion if number == dissenter else REPLICA) for number in (1, 2, 3, 4)))
    assert codes([seen], stop(1)) == expected


def test_a_replica_that_is_cut_off_does_not_know_whether_the_voters_are_in_sync() -> None:
    seen = cluster(*(node(number, REFUSED) for number in (1, 2, 3)), node(4, LEADERLESS))
    (problem,) = conditions.find_refusals([seen], stop(4), maintenance=True)
    assert problem.code == conditions.OTHERS_AWAY
    assert problem.text == "no leader answers this host, so n1, n2, n3 may be down, and only one host may be away"


@pytest.mark.parametrize(
    ("versions", "going", "is_refused"),
    [
        pytest.param("new new old", 2, True, id="the last follower that replicates"),
        pytest.param("new old old", 2, True, id="one of two old followers"),
        pytest.param("new new old", 1, True, id="the leader, whose successor may be new"),
        pytest.param("new new old", 3, False, id="the last turn of an upgrade"),
        pytest.param("old new old", 3, False, id="under an old leader"),
        pytest.param("new old old", 1, False, id="the only new node"),
    ],
)
def test_an_old_node_does_not_count_under_a_leader_that_cannot_replicate_to_it(versions, going, is_refused):
    told = [{"old": "21.10.11", "new": "23.10.8"}[word] for word in versions.split()]
    states = ("Master", "Slave", "Slave")
    seen = cluster(*(node(n, HEALTHY, info(states[n - 1], told[n - 1])) for n in (1, 2, 3)))
    found = conditions.find_refusals([seen], stop(going))
    assert [problem.code for problem in found] == ["no-majority"] * is_refused
    assert all("cannot replicate to" in problem.hint for problem in found)


@pytest.mark.parametrize(
    ("versions", "chosen"), [(("23.10.8", "21.10.11"), ["n3"]), (("23.10.8", "22.10.5"), ["n2", "n3"])]
)
def test_a_successor_is_one_that_the_others_can_follow(versions, chosen):
    seen = cluster(node(1, HEALTHY), *(node(n, HEALTHY, info("Slave", versions[n - 2])) for n in (2, 3)))
    assert [each.name for each in conditions.choose_successors(seen.in_sync[1:])] == chosen


def test_the_text_says_what_would_have_happened():
    (problem,) = conditions.find_refusals([cluster(node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED))], stop(2))
    assert problem.text == "1 of 3 nodes would remain in sync (n1) and 2 are needed: no write would be acknowledged"
    assert problem.hint == "Start these nodes first: n3 on host3 (10.0.0.3:2113)"


@pytest.mark.parametrize(
    ("words", "own", "size", "is_surplus"),
    [
        (HEALTHY, "10.0.0.4", 3, True),
        (HEALTHY, "10.0.0.4", 5, False),  # the cluster grows
        (HEALTHY, "10.0.0.3", 3, False),
        (cluster_of("Master", "Slave"), "10.0.0.3", 3, False),
        (cluster_of("Master", "Slave", "Slave dead"), "10.0.0.4", 3, False),  # it is replaced
        (REPLICA, "10.0.0.3", 3, False),
        (HEALTHY, "10.0.0.4", 1, True),
    ],
)
def test_a_node_more_than_the_cluster_has_places_for(words, own, size, is_surplus):
    found = check_surplus(all_say(words), {Endpoint(own, 2112)}, size)
    assert (found is not None) == is_surplus


def sizes_of(*sizes: int) -> dict[Endpoint, int]:
    return {Endpoint(f"10.0.0.{number}", 2112): size for number, size in enumerate(sizes, start=1)}


@pytest.mark.parametrize(
    ("sizes", "going", "expected"),
    [
        ((3, 5, 5), 2, set()),  # a cluster shrinks, and a node with the new size leads
        ((3, 5, 5), 1, {"no-majority"}),  # the two that are left would elect nobody
        ((5, 3, 3), 2, {"no-majority"}),  # the leader needs all three, whatever the others count
        ((5, 3, 3), 1, set()),
        ((), 2, {"no-majority"}),  # nothing is known but the size of the node that goes
    ],
)
def test_a_master_counts_by_its_own_size_and_without_it_each_node_that_is_left(sizes, going, expected):
    found = conditions.find_refusals([all_say(HEALTHY, 5)], stop(going), sizes_of(*sizes))
    assert {problem.code for problem in found} == expected


@pytest.mark.parametrize(
    ("others", "before", "size", "is_refused"),
    [
        # The wrong orders of a growth from three to five.
        ((3, 3, 3), 0, 5, True),  # a new node first; or a removed one returns
        ((3, 3, 3), 0, 3, True),  # a new node first, with the old size
        ((3, 5, 5, 5), 0, 5, True),  # both new nodes before the last old one is changed
        # Its right order.
        ((3, 3), 3, 5, False),
        ((3, 5), 3, 5, False),
        ((3, 5, 5), 0, 5, False),
        ((5, 5, 5), 3, 5, False),
        ((5, 5, 5, 5), 0, 5, False),
        # The wrong orders of a shrinkage from five to three.
        ((5, 5, 5, 5), 5, 3, True),  # before a node is removed
        ((3, 5, 5), 5, 3, True),  # the second one before the second node is removed
        # Its right order.
        ((5, 5, 5), 5, 3, False),
        ((3, 5), 5, 3, False),
        ((3, 3), 5, 3, False),
        # What is unsafe already gets no worse, and has to be left.
        ((3, 3, 5, 5), 3, 5, False),
        ((3, 3, 3, 5), 0, 5, True),
    ],
)
def test_two_masters_are_possible_after_the_wrong_step(others, before, size, is_refused):
    seen = all_say(cluster_of("Master", *["Slave"] * len(others)), size=5)
    own = {Endpoint(f"10.0.0.{len(others) + 1}", 2112)}
    found = check_surplus(seen, own, size, before=before, sizes=sizes_of(*others))
    assert (found is not None) == is_refused


def test_a_node_is_known_by_any_of_its_addresses():
    for port in (2112, 2113):
        going = conditions.Stop("x", (frozenset({Endpoint("10.0.0.2", port), Endpoint("10.0.0.2", 1112)}),))
        assert [stopped.name for stopped in conditions.find_stopped_nodes(all_say(HEALTHY), going)] == ["n2"]


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (all_say(HEALTHY), []),
        (
            all_say(cluster_of("Master", "Slave", "CatchingUp at=7102")),
            ["n3 is CatchingUp, 10000 bytes behind the leader"],
        ),
        (
            all_say(cluster_of("Master at=99000000", "Slave", "Slave at=0")),
            ["n3 is Slave, 99000000 bytes behind the leader"],
        ),
        (cluster(node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED)), ["n3 is silent"]),
        (all_say(cluster_of("Leader", "Follower", "ReadOnlyReplica")), []),
        (all_say(cluster_of("Leader", "Follower", "ReadOnlyLeaderless")), ["n3 is ReadOnlyLeaderless"]),
    ],
)
def test_what_a_restarted_node_still_lacks(seen, words):
    assert conditions.missing(seen, stop(3)) == words


def test_a_node_that_nobody_shows_is_missed():
    (words,) = conditions.missing(
        cluster(node(1, cluster_of("Master", "Slave")), node(2, cluster_of("Master", "Slave"))), stop(3)
    )
    assert "1 of the nodes of es-cluster1 are not in gossip" in words


def test_a_node_is_back_under_whichever_of_its_addresses_it_is_known():
    """Two sets of addresses of which one node in gossip has both, such as a wrapper's and its child's, lack nothing."""
    going = conditions.Stop("x", tuple(frozenset({Endpoint("10.0.0.3", port)}) for port in (2112, 2113)))
    assert conditions.missing(all_say(HEALTHY), going) == []


STATES = st.sampled_from(
    ["Master", "Slave", "Slave at=0", "CatchingUp", "PreReplica", "Unknown", "Slave dead", "Master dead"]
)
ANSWERS = st.sampled_from(["same", "frozen", "refused", "away"])


@given(
    states=st.lists(STATES, min_size=3, max_size=7),
    data=st.data(),
)
def test_whatever_the_cluster_looks_like_a_permitted_stop_leaves_a_majority(states, data):
    """Counted here from the drawn words alone: who answers, is in sync, and is not stopped."""
    size = len(states)
    words = cluster_of(*states)
    answers = [data.draw(ANSWERS) for _ in states]
    going = data.draw(st.sets(st.integers(1, size), min_size=1))
    silent = {"frozen": FROZEN, "refused": REFUSED, "away": AWAY}
    views = [
        node(number, words)
        if answer == "same" and "dead" not in states[number - 1]
        else node(number, silent.get(answer, REFUSED))
        for number, answer in enumerate(answers, start=1)
    ]
    if not conditions.find_refusals([cluster(*views, size=size)], stop(*going)):
        left = [
            number
            for number, (state, answer) in enumerate(zip(states, answers), start=1)
            if state.split()[0] in ("Master", "Slave")
            and "dead" not in state
            and answer == "same"
            and number not in going
        ]
        assert len(left) > size // 2


def test_nothing_is_missed_when_both_nodes_of_a_service_are_back() -> None:
    assert conditions.missing(all_say(FIVE, 5), stop(2, 3)) == []


def test_no_one_is_advised_to_start_a_running_node_or_a_replica():
    (problem,) = conditions.find_refusals([all_say({**REPLICA, "10.0.0.3": "Unknown"})], stop(2))
    assert problem.hint.startswith("These nodes run, but are not in sync: n3 on host3 (10.0.0.3:2113). ")
