# SPDX-License-Identifier: GPL-3.0-or-later
"""Switchovers and replays on three stand-in nodes, which lose messages in an election as real servers do."""

from __future__ import annotations

import json
import typing as t
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Admin
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.groups import Name
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.nodes import ClusterPoller
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.replay import Replay
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import AsNode, TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import as_node, handover
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.admin_login import AdminLogin
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import switchover
from tests.doubles.certificates import authority
from tests.integration.lab.modern_nodes import ADMIN, ModernNodes, build, until

IPS = [f"127.0.161.{number}" for number in (1, 2, 3)]
ENDPOINTS = [{"name": f"n{ip[-1]}/db", "host": f"n{ip[-1]}", "kind": "database", "address": f"{ip}:2113"} for ip in IPS]


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[ModernNodes]:
    made = ModernNodes(build("26.1.0", tmp_path_factory.mktemp("program")), tmp_path_factory.mktemp("nodes"), IPS)
    made.secure()
    try:
        made.start()
        made.wait_healthy()
        until("users exist", lambda: made.ask(made.leader(), "/users/$current", user=ADMIN).status == 200)
        yield made
    finally:
        made.close()


def group(nodes: ModernNodes, path: str, **state: object) -> t.Any:
    """Change the state of a group, and return all of it."""
    sent = {"user": ADMIN, "body": json.dumps(state).encode(), "headers": {"Content-Type": "application/json"}}
    return nodes.ask(nodes.leader(), f"/lab/subscriptions/{path}", "PUT", **sent).json()


def prepare_stop(number: int, cluster: t.Any = (), play: str = "", *, is_exempt: bool = False, **variables: str) -> str:
    """Do what es_service does before it stops this node, and return the warnings."""
    login = AdminLogin(password=str(variables.get("eventstore_admin_password", ADMIN[1])))
    operator = switchover.Operator(variables, SimpleNamespace(template=lambda value: value), login)
    trust = {"ca": authority().certificate_pem.decode()}
    given = {"endpoints": ENDPOINTS, "cluster_size": 3, "tls": trust, "wait": 2, **dict(cluster)}
    leaving = ["n1", "n2", "n3"] if "override" in given else []
    batch = switchover.Batch(leaving, "db", play)
    return " ".join(switchover.hand_over(given, f"n{number}", operator, leaving, batch, is_exempt=is_exempt).warnings)


def replay(nodes: ModernNodes, name: str, **how: t.Any) -> tuple[range, int]:
    admin = Admin(nodes.tls, *ADMIN)
    admin.version = "26.1.0"
    return Replay(ClusterPoller(ENDPOINTS, 3, nodes.tls), admin, Name("orders", name), print).run(**how)


def test_the_leader_stays_while_a_group_would_skip_events(nodes: ModernNodes) -> None:
    leader, follower = nodes.leader(), nodes.others()[0]
    group(nodes, "$all/billing", filtered=True, waiting=50)
    with pytest.raises(EventStoreError, match="allow_skipped_events=billing"):
        prepare_stop(leader)
    with pytest.raises(EventStoreError, match="subscription-would-skip"):
        prepare_stop(follower, {"override": "cluster1", "wait": 0})
    assert prepare_stop(follower) == ""
    assert prepare_stop(leader, {"override": "cluster1"}, is_exempt=True) == ""
    assert "were not checked" in prepare_stop(leader, eventstore_admin_password="")
    assert (nodes.leader(), group(nodes, "$all/billing")["waiting"]) == (leader, 50)

    group(nodes, "$all/billing", connected=True)
    assert prepare_stop(leader, {"wait": 30}) == ""
    assert nodes.leader() != leader
    assert group(nodes, "$all/billing", connected=False, waiting=50)["skipped"] == 0

    assert "will skip events" in prepare_stop(nodes.leader(), allow_skipped_events="other, billing")
    assert group(nodes, "$all/billing")["skipped"] == 50


def prepare_as_node(nodes: ModernNodes, number: int, *, is_known: bool = True, **given: object) -> dict[str, t.Any]:
    """Do what the module does before it stops this node, with its certificate or without one."""
    cluster = {"name": "c", "endpoints": [f"{ip}:2113" for ip in IPS], "cluster_size": 3, "wait": 2.0}
    cluster["tls"] = {"ca": authority().certificate_pem.decode()}
    peers = ClusterClient(cluster, context=TaskContext(as_node=AsNode("here", **given)))
    files = nodes.files(number)
    if is_known:
        peers.introduce((str(files["CertificateFile"]), str(files["CertificatePrivateKeyFile"]), ""))
    return as_node.prepare(peers, Stop("db", (frozenset({Endpoint(nodes.ips[number], 2113)}),), 3), is_dry_run=False)


def test_the_certificate_of_a_node_serves_in_place_of_the_password(nodes: ModernNodes) -> None:
    leader = nodes.leader()
    group(nodes, "$all/audit", filtered=True, waiting=50)
    with pytest.raises(EventStoreError, match="allow_skipped_events=audit"):
        prepare_as_node(nodes, leader)
    without = prepare_as_node(nodes, leader, is_known=False)
    assert "is stopped without a switchover" in without["cost"]
    assert "were not checked" in without["warnings"][0]
    assert without["needs_password"]
    assert nodes.leader() == leader

    assert prepare_as_node(nodes, leader, may_skip=["audit"])["moved"]
    assert nodes.leader() != leader
    assert group(nodes, "$all/audit", waiting=0)["skipped"] == 50


def test_a_group_without_a_filter_may_keep_its_backlog(nodes: ModernNodes) -> None:
    group(nodes, "$all/archive", waiting=50)
    assert prepare_stop(nodes.leader()) == ""
    assert group(nodes, "$all/archive", waiting=0)["skipped"] == 0


@pytest.mark.parametrize(
    ("path", "state", "lost"),
    [
        ("orders/new", {"from_end": True, "waiting": 50}, 50),
        ("$all/silent", {"filtered": True, "connected": True, "in_flight": 5}, 1),
    ],
)
def test_other_losses_are_refused_too(nodes: ModernNodes, path: str, state: dict[str, object], lost: int) -> None:
    name = path.partition("/")[2]
    group(nodes, path, **state)
    with pytest.raises(EventStoreError, match=f"allow_skipped_events={name}"):
        prepare_stop(nodes.leader(), {"wait": 1})
    assert group(nodes, path)["skipped"] == 0
    assert "will skip events" in prepare_stop(nodes.leader(), allow_skipped_events=name)
    assert group(nodes, path, in_flight=0)["skipped"] == lost


@pytest.mark.parametrize("failure", [EventStoreError("timeout"), None])
def test_a_backlog_that_arises_during_a_switchover_keeps_the_leader(
    nodes: ModernNodes, monkeypatch: pytest.MonkeyPatch, failure: EventStoreError | None
) -> None:
    def stay(look: t.Any, _post: object, _to: object, protect: t.Any, _watch: object) -> None:
        group(nodes, "$all/late", filtered=True, waiting=50)
        if failure:
            raise failure
        protect(look())

    monkeypatch.setattr(handover, "hand_over", stay)
    with pytest.raises(EventStoreError, match="allow_skipped_events=late"):
        prepare_stop(nodes.leader(), {"wait": 1})
    group(nodes, "$all/late", waiting=0)


def test_a_full_stop_has_one_verdict_for_all_hosts(nodes: ModernNodes) -> None:
    full = {"override": "cluster1", "wait": 0}
    for number in (1, 2, 3):
        group(nodes, "$all/border", filtered=True, waiting=50 if number == 1 else 0)
        with pytest.raises(EventStoreError, match="allow_skipped_events=border"):
            prepare_stop(number, full, "stop")
    for number in (1, 2, 3):  # the play tries again
        assert prepare_stop(number, full, "stop") == ""
        group(nodes, "$all/border", waiting=50 if number < 3 else 0)


def test_each_parked_message_is_replayed_once(nodes: ModernNodes) -> None:
    group(nodes, "orders/once", end_parked=80)
    with pytest.raises(EventStoreError, match="no consumer is connected"):
        replay(nodes, "once")
    with pytest.raises(EventStoreError, match=r"no such group.*orders::once"):
        replay(nodes, "onec")
    group(nodes, "orders/once", connected=True)
    assert replay(nodes, "once", check=True) == (range(80), 0)
    assert replay(nodes, "once", limit=10) == (range(10), 70)
    assert replay(nodes, "once", limit=5) == (range(10, 15), 65)
    with pytest.raises(EventStoreError, match="cannot start at number 16"):
        replay(nodes, "once", start=16)
    assert replay(nodes, "once") == (range(15, 80), 0)
    assert replay(nodes, "once") == (range(0), 0)
    assert group(nodes, "orders/once")["processed"] == list(range(80))
    assert replay(nodes, "once", start=78) == (range(78, 80), 0)
    assert group(nodes, "orders/once")["processed"][80:] == [78, 79]


def test_a_batch_is_parked_again_if_the_consumer_leaves(nodes: ModernNodes) -> None:
    group(nodes, "orders/leaves", first_parked=3, end_parked=9, connected=True, acknowledges=False)
    with ThreadPoolExecutor() as pool:
        running = pool.submit(replay, nodes, "leaves")
        until("the batch is in memory only", lambda: group(nodes, "orders/leaves")["first_parked"] == 9)
        group(nodes, "orders/leaves", connected=False)
        with pytest.raises(EventStoreError, match="the consumer was disconnected"):
            running.result()
    assert group(nodes, "orders/leaves")["first_parked"] == 3


def test_a_replay_that_is_stuck_is_refused(nodes: ModernNodes) -> None:
    group(nodes, "orders/stuck", end_parked=3, connected=True)
    nodes.ask(nodes.leader(), "/subscriptions/orders/stuck/replayParked?stopAt=0", "POST", user=ADMIN)
    with pytest.raises(EventStoreError, match="another replay is running"):
        replay(nodes, "stuck")


@pytest.mark.parametrize(
    ("first", "said"),
    [(1, "1 to 50 are parked again"), pytest.param(0, "processed event 0@orders", marks=pytest.mark.slow)],
)
def test_a_replay_survives_an_election(nodes: ModernNodes, first: int, said: str) -> None:
    name = f"from{first}"
    group(nodes, f"orders/{name}", first_parked=first, end_parked=60, connected=True, acknowledges=False)
    with ThreadPoolExecutor() as pool:
        running = pool.submit(replay, nodes, name)
        until("a batch is in memory only", lambda: group(nodes, f"orders/{name}")["first_parked"] > first)
        prepare_stop(nodes.leader(), {"wait": 30})
        with pytest.raises(EventStoreError, match=said):
            running.result()
    group(nodes, f"orders/{name}", acknowledges=True)
    replay(nodes, name)
    assert group(nodes, f"orders/{name}")["processed"] == list(range(1, 60))
