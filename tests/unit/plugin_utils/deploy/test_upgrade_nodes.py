# SPDX-License-Identifier: GPL-3.0-or-later
"""What an upgrade reads from the gossip of nodes with two versions, and what it sends to move their leader."""

from __future__ import annotations

import functools
import typing as t
from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import upgrade_nodes
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import REFUSED, cluster_of, info, ok
from tests.doubles.waited_time import WaitedTime

OLD, NEW = "24.10.14", "26.0.4"
FIRST, SECOND = ("Leader", "Follower", "Follower"), ("Follower", "Leader", "Follower")
NO_LEADER = ("Unknown",) * 3


@functools.cache
def see(states: tuple[str, ...], epoch: int = 1) -> view.ClusterView:
    """Only node2 has the new version."""
    words, views = cluster_of(*(f"{state} epoch={epoch}" for state in states)), []
    for number, (ip, state) in enumerate(words.items(), start=1):
        target = view.Target(Endpoint(ip, 2113), f"node{number}", f"host{number}", kind=view.DATABASE)
        said = ok(picture.modern_body(ip, words)), info(state.split()[0], f"{NEW if number == 2 else OLD}.0")
        views.append(view.read(target, *((REFUSED, REFUSED) if "dead" in state else said)))
    return view.ClusterView(views, 3)


class Cluster:
    """``results``: those of the next elections."""

    def __init__(self) -> None:
        self.view, self.results = see(FIRST), [see(SECOND, 2)]
        self.posted: list[str] = []
        self.operator = MagicMock(user="ann")
        self.operator.protect_subscriptions.side_effect = [["first"], ["second"]]
        self.log_in = MagicMock(return_value=self.post)

    def post(self, node: view.ServerView, path: str) -> None:
        self.posted.append(f"{node.name} {path.removeprefix('/admin/node/')}")
        if path.endswith("resign"):
            self.view = self.results.pop(0)

    def connect(self, trust: t.Any = None) -> t.Any:
        return upgrade_nodes.Nodes({"endpoints": [], "cluster_size": 3}, trust, self.operator, 40)


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> Cluster:
    made = Cluster()
    WaitedTime(monkeypatch)
    monkeypatch.setattr(upgrade_nodes.nodes, "ClusterPoller", lambda *_given: lambda: made.view)
    monkeypatch.setattr(upgrade_nodes.nodes, "make_command_sender", made.log_in)
    monkeypatch.setattr(upgrade_nodes, "show", print)
    return made


def test_the_leader_has_its_own_version_and_its_last_commit(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    member = picture.member
    monkeypatch.setattr(
        picture, "member", lambda *given, **how: replace(member(*given, **how), last_commit_position=90)
    )
    cluster.view = see.__wrapped__(SECOND, 7)
    assert cluster.connect().find_leader()[:4] == ("node2", f"{NEW}.0", 7, 90)


def test_an_election_is_awaited(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster.view = see(NO_LEADER)
    WaitedTime(monkeypatch).events[1] = lambda: setattr(cluster, "view", see(FIRST))
    assert cluster.connect().find_leader().name == "node1"


@pytest.mark.parametrize("trust", [None, "authorities"])
def test_the_password_is_sent_over_tls_only(cluster: Cluster, monkeypatch: pytest.MonkeyPatch, trust: object) -> None:
    monkeypatch.setattr(upgrade_nodes, "Admin", admin := MagicMock())
    cluster.connect(trust).find_leader()
    admin.assert_called_once_with(trust, "ann", cluster.operator.password if trust else "")


def test_an_election_counts_even_if_the_same_node_wins(cluster: Cluster) -> None:
    nodes = cluster.connect()
    leader = nodes.find_leader()
    for cluster.view in (see(FIRST, 2), see(SECOND)):
        assert nodes.is_deposed(leader)
    for cluster.view in (see(FIRST), see(NO_LEADER)):
        assert not nodes.is_deposed(leader)


def test_a_switchover_needs_a_leader_and_a_user(cluster: Cluster) -> None:
    nodes = cluster.connect("authorities")
    assert nodes.explain_no_switchover() == ""
    cluster.log_in.assert_called_once_with(cluster.view, "authorities", "ann", cluster.operator.password)
    cluster.log_in.side_effect = GossipError("wrong password")
    assert nodes.explain_no_switchover() == "wrong password"
    cluster.view = see(NO_LEADER)
    assert "no node is leader" in nodes.explain_no_switchover()
    assert (nodes.find_leader(), cluster.posted) == (None, [])


def test_backlogs_are_checked_before_each_election_until_the_version_leads(cluster: Cluster) -> None:
    cluster.results = [see(FIRST[::-1], 2), see(SECOND, 3)]
    assert cluster.connect("authorities").move_leader(NEW) == ["first", "second"]
    assert cluster.posted[:4] == ["node1 priority/-1", "node3 priority/-1", "node1 resign", "node3 resign"]
    assert cluster.operator.protect_subscriptions.call_args.kwargs == {"trust": "authorities", "wait_s": 40}


def test_a_backlog_prevents_the_switchover(cluster: Cluster) -> None:
    cluster.operator.protect_subscriptions.side_effect = ServiceError("a group would skip events")
    with pytest.raises(ServiceError, match="would skip"):
        cluster.connect().move_leader(NEW)
    assert cluster.posted == []


def test_a_node_that_is_not_in_sync_is_not_made_the_leader(cluster: Cluster) -> None:
    cluster.view = see(("Leader", "CatchingUp", "Follower"))
    with pytest.raises(GossipError, match=f"no node of {NEW} is in sync"):
        cluster.connect().move_leader(NEW)


def test_the_priority_that_a_killed_switchover_has_left_is_raised_first(cluster: Cluster) -> None:
    cluster.view = see(("Leader", "Follower priority=-1", "Follower"))
    cluster.connect().move_leader(NEW)
    assert cluster.posted[0] == "node2 priority/0"


@pytest.mark.parametrize(
    ("states", "lacks"),
    [
        (("Follower at=90", "Leader at=100", "CatchingUp at=99"), True),
        (("Follower at=90", "Leader at=100", "Follower at=100"), False),
        (("Leader at=100", "Follower at=100", "Follower at=90"), False),
        (("Follower dead", "Leader at=100", "Follower dead"), False),
        (NO_LEADER, False),
    ],
)
def test_whether_the_old_nodes_lack_the_leaders_log(cluster: Cluster, states: tuple[str, ...], lacks: bool) -> None:
    cluster.view = see(states)
    assert cluster.connect().lack_leaders_log(OLD) is lacks


def test_a_host_that_is_about_to_stop_does_not_get_the_leader(cluster: Cluster) -> None:
    cluster.view, cluster.results = see(SECOND), [see(FIRST, 2)]
    assert cluster.connect().locate_in_sync(OLD) == ["host1", "host3"]
    cluster.connect().move_leader(OLD, ["host3"])
    assert "node3 priority/-1" in cluster.posted
