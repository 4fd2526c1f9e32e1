# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import election, query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.job_lock import Exclusive
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, node, replay
from tests.unit.module_utils.cluster.gossip.test_timeline import frames

DEAD = "Unknown dead"
CLUSTER = {"name": "orders", "endpoints": [f"10.0.0.{number}:2113" for number in (1, 2, 3)], "cluster_size": 3}


def views(*states: str) -> list[view.View]:
    """All nodes that are not dead list these states."""
    return [node(n, REFUSED if "dead" in state else cluster_of(*states)) for n, state in enumerate(states, start=1)]


@pytest.mark.parametrize(
    ("states", "size", "expected"),
    [
        (("Master", "Slave", "Slave"), 3, False),
        (("Master", "Slave", DEAD), 3, False),
        (("Master", "Slave", "CatchingUp"), 3, False),
        (("Master", "Slave", "Slave", "Clone"), 3, False),
        (("Leader", "Follower", "Follower", "ReadOnlyReplica"), 3, False),
        (("Master", "Slave", "PreReplica"), 3, True),
        (("Master", "PreReplica", "Slave"), 3, True),
        (("Master", "CatchingUp", DEAD), 3, True),
        (("Master", "Master", "Slave"), 3, True),
        (("Master dead", "Slave", "Slave"), 3, True),
        (("PreMaster", "PreReplica", DEAD), 3, True),
        (("Unknown", DEAD, DEAD), 3, False),
        ((DEAD, DEAD, DEAD), 3, False),
        (("Unknown",), 1, False),
        (("Unknown", "Unknown", DEAD, DEAD, DEAD), 5, False),
        (("Unknown", "Unknown", DEAD, DEAD, DEAD), None, True),
        (("Master", "Slave", DEAD, DEAD, DEAD), None, False),
    ],
)
def test_whether_an_election_is_open(states: tuple[str, ...], size: int | None, expected: bool) -> None:
    assert election.is_open(view.ClusterView(views(*states), size)) is expected


def test_it_is_open_while_one_node_has_not_noticed_a_loss() -> None:
    answers = [node(1, cluster_of("Master", "Slave", "Slave dead")), node(2, HEALTHY), node(3, REFUSED)]
    assert election.is_open(view.ClusterView(answers, 3))


@pytest.mark.parametrize("recording", ["master-killed-rejoined", "two-masters-after-a-rejoin"])
def test_no_moment_of_a_real_election_is_taken_for_a_lost_quorum(recording: str) -> None:
    sweeps = [cluster for _second, cluster in replay(frames(recording))]
    assert {election.is_open(each) for each in sweeps if not each.has_quorum} == {True}
    assert not election.is_open(sweeps[-1])


@pytest.fixture
def _electing(monkeypatch: pytest.MonkeyPatch) -> None:
    """The second sweep finds that n2 has won."""
    sweeps = iter([views("Unknown", "Unknown", "Unknown"), views("Slave", "Master", "Slave")])
    monkeypatch.setattr(query, "ask", lambda *_arguments: next(sweeps))


@pytest.mark.usefixtures("_electing")
def test_changes_go_to_the_winner() -> None:
    assert [each.name for each in nodes.find_living_nodes(CLUSTER["endpoints"], None)] == ["n2", "n1", "n3"]


@pytest.mark.usefixtures("_electing")
def test_a_scavenge_is_not_refused() -> None:
    assert Exclusive(CLUSTER, "not scavenged").require_spare(node(1, HEALTHY).target) is None
