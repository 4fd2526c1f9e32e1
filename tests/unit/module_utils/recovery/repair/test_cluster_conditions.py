# SPDX-License-Identifier: GPL-3.0-or-later
"""What the state of the cluster lets a repair do to a node whose log is torn. The hosts only describe their copies."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import Result, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair.run import RepairRequest, RepairRun
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair.types import Copy, Plan, Transfer
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of
from tests.unit.action.test_es_repair_action import ONE_DOWN, SINGLE, THREE, name_nodes
from tests.unit.module_utils.recovery.repair.test_planning_rules import ACTIVE, node, report


class Repair:
    """The repair of ``own``. ``steps``: those that its host was asked to do."""

    def __init__(
        self, folder: Path, own: Copy, peers: list[Copy], cluster: ClusterView, *, is_held: bool = False, **asked: t.Any
    ) -> None:
        self.own, self.peers, self.cluster, self.is_held = own, peers, cluster, is_held
        self.steps: dict[str, Result] = {}
        planned = {"name": "db", "service": "db", "role": "voting", "config": "", "options": {}, "environment": {}}
        self.hosts = {f"node{number}": {"manager": None, "nodes": [dict(planned)]} for number in (1, 2, 3)}
        request = RepairRequest(own.host, "db", {"cluster_name": "orders", "hosts": self.hosts}, **asked)
        self.repair = RepairRun(request, self, self, RunState(str(folder)))

    def run(self, host: str, _module: str, arguments: Result, *, check: bool = False) -> Result:
        assert not check
        self.steps[arguments["step"]] = json.loads(arguments["request"])
        copies = [peer.encode() for peer in self.peers if peer.host == host]
        found = {"own": self.own.encode(), "is_whole": True, "is_held": self.is_held, "copies": copies, "unread": []}
        return {"changed": False, "originals": ["/aside"], **found}

    def show(self, _line: str) -> None:
        pass

    def read_cluster(self) -> ClusterView:
        return self.cluster

    def copy_file(self, _file: Transfer, _path: str, _title: str) -> bool:
        return True

    def examine(self) -> Result:
        deployed = {"name": "db", "config": "", "db": "/db", "index": "/fast", "log": None, "archive": False}
        return self.repair.examine(
            {self.own.host: {"nodes": [], "deployed": {"nodes": [{**deployed, "is_ours": True}]}}}
        )

    def decide(self) -> str:
        """Return why the log is cut, or the code of the refusal."""
        self.examine()
        try:
            self.repair.plan(dict.fromkeys(self.hosts, "/backups"))
        except ServiceError as refusal:
            return refusal.codes[0]
        safety = Plan.decode(self.steps["plan"]["plan"]).safety
        return safety.value if safety else ""


def short(host: str) -> Copy:
    """Return a peer that lacks a part of what the cut drops, so that only a quorum makes the cut safe."""
    return node(host, end=330, written=330)


LOSS = "repair-loses-events"
LEADERLESS = cluster_of("Unknown", "Unknown", "Unknown")


@pytest.mark.parametrize(
    ("host", "read", "cluster", "expected"),
    [
        ("node3", ["node1"], THREE, "quorum"),
        ("node3", ["node2"], THREE, LOSS),  # the leader was not read
        ("node1", ["node2", "node3"], THREE, "quorum"),
        ("node1", ["node2"], THREE, LOSS),  # node3 may lead next
        ("node3", ["node1", "node2"], ONE_DOWN, LOSS),  # node1 is no quorum
        ("node3", ["node1", "node2"], name_nodes(HEALTHY, HEALTHY, REFUSED), "quorum"),
        ("node3", ["node1", "node2"], name_nodes(LEADERLESS, LEADERLESS, LEADERLESS), LOSS),
    ],
)
def test_a_cut_relies_on_a_quorum_only_if_each_next_leader_is_known_to_be_intact(
    tmp_path: Path, host: str, read: list[str], cluster: ClusterView, expected: str
) -> None:
    assert Repair(tmp_path, node(host, end=320), list(map(short, read)), cluster).decide() == expected


@pytest.mark.parametrize(("role", "expected"), [("voting", "peer"), ("read_only", LOSS)])
def test_the_copy_of_a_replica_does_not_make_a_cut_safe(tmp_path: Path, role: str, expected: str) -> None:
    repair = Repair(tmp_path, node("node3", end=320), [node("node1")], ONE_DOWN)
    t.cast("t.Any", repair.hosts)["node1"]["nodes"][0]["role"] = role
    assert repair.decide() == expected


def test_a_manager_takes_the_votes_of_all_its_nodes_with_it(tmp_path: Path) -> None:
    repair = Repair(tmp_path, node("node3", end=320), [short("node1")], THREE, accepts_loss=True)
    assert repair.decide() == "quorum"
    host: t.Any = repair.hosts["node3"]
    host["nodes"].append({**host["nodes"][0], "name": "second"})
    repair.cluster = name_nodes(HEALTHY, HEALTHY, HEALTHY)
    object.__setattr__(repair.cluster.nodes[1].target, "name", "node3/second")
    assert repair.decide() == "quorum"
    host["manager"] = {"service": "manager"}
    assert repair.decide() == "no-majority"


def test_an_accepted_loss_needs_no_quorum_and_the_files_are_verified_before_the_exchange(tmp_path: Path) -> None:
    repair = Repair(tmp_path, node("node1", end=320), [], SINGLE, accepts_loss=True, accepts_outage=True)
    assert repair.decide() == "confirmed"
    repair.repair.stage()
    repair.repair.apply("me")
    assert list(repair.steps)[-2:] == ["stage", "apply"]
    assert {"hold_owner": "me", "db": "/db", "index": "/fast"}.items() <= repair.steps["apply"].items()
    assert "DISCARDED" in repair.repair.summarize(has_verify_job=False)["lines"][0]


@pytest.mark.parametrize(
    ("own", "asked", "is_due", "is_intact"),
    [
        ({}, {}, False, True),
        ({"faults": report("writer.chk")}, {}, True, False),
        ({"reported": report(ACTIVE)}, {}, True, False),
        ({}, {"is_named": True}, True, True),
        ({}, {"is_held": True}, True, True),
    ],
)
def test_a_node_gets_a_turn_only_for_a_reason(
    tmp_path: Path, own: Result, asked: Result, is_due: bool, is_intact: bool
) -> None:
    found = Repair(tmp_path, node("node3", **own), [], THREE, **asked).examine()
    assert (found["is_due"], found["is_intact"], found["is_in_sync"]) == (is_due, is_intact, True)


def test_an_intact_node_is_not_stopped(tmp_path: Path) -> None:
    repair = Repair(tmp_path, node("node1"), [], SINGLE, is_named=True)
    repair.examine()
    assert not repair.repair.plan({})["has_steps"]
    assert "plan" not in repair.steps
