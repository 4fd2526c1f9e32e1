# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller decides in a repair: whether a cut may lose events, and whether the node may be stopped."""

from __future__ import annotations

import dataclasses
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair import examination, run
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair.task import Examined
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair.types import Plan, Safety, Transfer
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.pieces import END_BYTES
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import repair as steps
from tests.doubles import corruption
from tests.doubles.backup_steps import Play, make_gossip, play
from tests.doubles.calls import name_arguments
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, node
from tests.doubles.steps import make_task
from tests.unit.module_utils.recovery.repair.test_repair import Cluster, no_waits  # noqa: F401  # a fixture

__all__ = ["play"]


def name_nodes(*answers: t.Any) -> ClusterView:
    """Return a cluster of the nodes node1/db, node2/db and so on, as they would answer."""
    views = []
    for number, answer in enumerate(answers, start=1):
        found = node(number, answer)
        views.append(dataclasses.replace(found, target=dataclasses.replace(found.target, name=f"node{number}/db")))
    return ClusterView(views, len(views))


THREE = name_nodes(HEALTHY, HEALTHY, HEALTHY)
ONE_DOWN = name_nodes(HEALTHY, REFUSED, HEALTHY)
SINGLE = name_nodes(cluster_of("Master"))


class Repair:
    """The hosts and the network of a repair. It reads real files, and only records the steps that would change any."""

    def __init__(self, files: Cluster, cluster: ClusterView, **variables: str) -> None:
        self.files, self.cluster, self.state = files, cluster, files.root / "state"
        self.state.mkdir(exist_ok=True)
        self.changes: dict[str, Result] = {}
        self.shown: list[str] = []
        self.unreachable: set[str] = set()
        self.is_source_intact = True
        self.hosts = [each.name.partition("/")[0] for each in cluster.nodes]
        planned = {"name": "db", "service": "db", "role": "voting", "config": "", "options": {}, "environment": {}}
        machines = {host: {"manager": None, "nodes": [planned]} for host in self.hosts}
        plan = {"cluster_name": "orders", "hosts": machines}
        task = make_task({"preflight_plan": plan, "ansible_play_hosts_all": self.hosts, **variables})
        self.steps = run.RepairRun(steps._read_request(task, files.target, "db"), self, self, RunState(str(self.state)))

    def call(self, host: str, function: t.Any, /, *arguments: t.Any, **keywords: t.Any) -> t.Any:
        step, request = function.__name__, name_arguments(function, *arguments, **keywords)
        if host in self.unreachable:
            raise ModuleFailed({"msg": "no route"})
        if step == "examine":
            own = self.files.describe(host)
            return Examined(False, own, examination.examine(own))
        if step == "offer_copies":
            peers = [self.files.describe(host) for _node in request["nodes"]]
            return [examination.offer_node(it, request["own"], compares=False) for it in peers], []
        self.changes[step] = request
        return ("TIME", {"db": "/staging"}) if step == "begin" else ["/aside"]

    def show(self, line: str) -> None:
        self.shown.append(line)

    def read_cluster(self) -> ClusterView:
        return self.cluster

    def copy_file(self, _file: Transfer, _path: str, _title: str) -> bool:
        return self.is_source_intact

    def examine(self) -> None:
        deployed = {"name": "db", "config": "", "db": "/db", "index": None, "log": None, "archive": False}
        self.steps.examine({self.files.target: {"nodes": [], "deployed": {"nodes": [{**deployed, "is_ours": True}]}}})

    def plan(self, *, runs: bool = False) -> Plan:
        self.files.running = {self.files.target} if runs else set()
        self.examine()
        with explanations.report_to(self.show):
            self.steps.plan(dict.fromkeys(self.hosts, "/backups"))
        return t.cast("Plan", self.changes["begin"]["plan"])


@pytest.fixture
def files(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


@pytest.fixture
def follower(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path, target="node3")


def test_the_log_is_not_cut_once_the_others_have_lost_quorum(
    follower: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(run, "ELECTION_S", 0)
    corruption.tear(follower.db)
    repair = Repair(follower, THREE)
    assert repair.plan().safety is Safety.QUORUM
    repair.cluster = ONE_DOWN
    with pytest.raises(ServiceError, match="lost quorum"):
        repair.steps.apply("owner")
    assert "apply" not in repair.changes
    repair.cluster = THREE
    repair.steps.apply("owner")
    assert repair.changes["apply"]["plan"] == repair.changes["begin"]["plan"]


@pytest.mark.parametrize("variables", [{}, {"repair_discard": "true"}, {"repair_discard": "billing"}])
def test_events_are_discarded_only_with_the_name_of_the_cluster(files: Cluster, variables: dict[str, str]) -> None:
    corruption.tear(files.db)
    repair = Repair(files, SINGLE, stop_cluster="orders", **variables)
    with pytest.raises(ServiceError, match="repair-loses-events"):
        repair.plan()
    assert not repair.changes
    assert Repair(files, SINGLE, repair_discard="orders").plan().safety is Safety.CONFIRMED


def test_a_running_single_node_is_refused_before_anything_is_staged(files: Cluster) -> None:
    corruption.shorten(files.db / "chaser.chk")
    repair = Repair(files, SINGLE)
    with pytest.raises(ServiceError, match=r"-e stop_cluster=orders.*no-majority"):
        repair.plan(runs=True)
    for step in (repair.steps.stage, lambda: repair.steps.apply("owner")):  # as if the refusal had been ignored
        with pytest.raises(ServiceError, match="no confirmed plan"):
            step()
    assert not repair.changes
    assert Repair(files, SINGLE, stop_cluster="orders").plan(runs=True).lines
    assert Repair(files, SINGLE).plan(runs=False).lines


def test_a_node_that_is_down_may_return_before_the_stop(follower: Cluster) -> None:
    corruption.shorten(follower.db / "chaser.chk")
    assert Repair(follower, ONE_DOWN).plan(runs=True).lines


def test_one_command_accepts_both_the_loss_and_the_outage(files: Cluster) -> None:
    corruption.tear(files.db)
    with pytest.raises(ServiceError, match="-e repair_discard=orders -e stop_cluster=orders"):
        Repair(files, SINGLE).plan(runs=True)


def test_a_state_that_is_lost_or_cannot_be_stored_fails_the_step(files: Cluster) -> None:
    corruption.shorten(files.db / "chaser.chk")
    repair = Repair(files, SINGLE)
    repair.plan()
    shutil.rmtree(repair.state)
    for step in (repair.steps.stage, lambda: repair.steps.summarize(has_verify_job=False)):
        with pytest.raises(ServiceError, match="state of this run cannot be read"):
            step()
    with pytest.raises(ServiceError, match="state of this run cannot be written"):
        repair.examine()


def test_each_copy_is_explained(files: Cluster) -> None:
    files.change("node1")
    files.change("node2")
    table = corruption.find_table(files.db)
    corruption.flip(table, 130)
    repair = Repair(files, THREE)
    repair.plan()
    for beginning in (
        f"{corruption.CHUNK}: passed over node2/db, which has no intact copy",
        f"{corruption.CHUNK}: chose node3/db",
        f"index/{table.name}: chose node2/db",
        f"index/{table.name}: passed over node3/db",
    ):
        assert [line for line in repair.shown if line.startswith(beginning)], repair.shown


def test_an_unreachable_host_is_passed_over_and_a_changed_source_is_refused(files: Cluster) -> None:
    files.change("node1")
    repair = Repair(files, THREE)
    repair.unreachable, repair.is_source_intact = {"node2"}, False
    assert [file.host for file in repair.plan().transfers] == ["node3"]
    assert "node1/db: node2 cannot be read: no route" in repair.shown
    with pytest.raises(ServiceError, match="has changed or become unreadable"):
        repair.steps.stage()
    assert "verify_staged" not in repair.changes


def test_backups_are_looked_for_in_the_directory_of_each_linux_host(play: Play) -> None:
    play.hosts, play.plan["hosts"]["es3"]["platform"] = ["es1"], "windows"
    play.hostvars["es2"]["eventstore_backup_dir"] = "/own"
    assert steps._collect_backup_directories(play.make_task()) == {"es1": store.DIRECTORY, "es2": "/own"}


@pytest.fixture
def repairs(monkeypatch: pytest.MonkeyPatch) -> t.Any:
    """Stands for the class RepairRun."""
    made = mock.create_autospec(run.RepairRun)
    made.return_value.plan.return_value = run.Planned(has_steps=True, left="")
    monkeypatch.setattr(steps, "RepairRun", made)
    return made


def examine(play: Play, repairs: t.Any, host: str = "es1", **nodes: dict[str, bool]) -> t.Any:
    play.plan["hosts"][host]["nodes"] = [{"name": name} for name in nodes]
    verdicts = [run.Verdict(f"{host}/{name}", name, **found) for name, found in nodes.items()]
    repairs.return_value.examine.side_effect = verdicts
    return steps.examine(play.make_task(host))


DOWN = {"is_due": True, "is_intact": False}
RUNNING = {**DOWN, "is_in_sync": True}


def test_a_host_with_a_node_that_is_down_comes_first_and_begins_with_it(play: Play, repairs: t.Any) -> None:
    assert examine(play, repairs, a=RUNNING, b={}) == {"changed": False, "down": [], "running": ["a"]}
    assert examine(play, repairs, a=RUNNING, b=DOWN) == {"changed": False, "down": ["b", "a"], "running": []}


@pytest.mark.parametrize(
    ("manager", "second", "starts"),
    [(None, DOWN, True), ({"service": "m"}, DOWN, False), ({"service": "m"}, RUNNING, True)],
)
def test_a_manager_is_not_started_with_another_corrupt_node(
    play: Play, repairs: t.Any, manager, second, starts
) -> None:
    play.plan["hosts"]["es1"]["manager"] = manager
    examine(play, repairs, a=DOWN, b=second)
    assert [steps.plan(play.make_task(), node=name)["starts"] for name in "ab"] == [starts, True]


def test_a_dry_run_only_tries_the_stop_and_names_the_hosts(play: Play, repairs: t.Any) -> None:
    for host in play.hosts:
        examine(play, repairs, host, a={})
    steps.conclude(play.make_task(check=True))
    examine(play, repairs, "es2", a={"is_due": True})
    planned = steps.plan(play.make_task("es2", check=True), node="a")
    assert (planned["stops"], planned["exchanges"], planned["starts"]) == (True, False, False)
    steps.conclude(play.make_task(check=True))
    assert play.read_lines() == [
        "orders: nothing to repair on es1, es2, es3 (check mode)",
        "orders: would be repaired on es2 (check mode)",
    ]


def test_corruption_that_is_left_fails_the_turn(play: Play, repairs: t.Any) -> None:
    examine(play, repairs, a=DOWN)
    steps.plan(play.make_task(), node="a")
    steps.require_intact(play.make_task(), node="a")
    repairs.return_value.plan.return_value = run.Planned(has_steps=False, left="no copy")
    steps.plan(play.make_task(), node="a")
    with pytest.raises(ServiceError, match="no copy"):
        steps.require_intact(play.make_task(), node="a")


def test_only_a_repaired_node_that_is_not_in_sync_is_awaited(play: Play, repairs: t.Any, monkeypatch) -> None:
    monkeypatch.setattr(steps.service_calls, "bring", bring := mock.Mock(return_value={}))
    examine(play, repairs, db=DOWN, late=DOWN, intact={})
    steps.await_late(play.make_task(**make_gossip("es2")))
    assert (bring.call_args.args[1].state, bring.call_args.args[1].only) == ("started", ["late"])
    assert play.read_lines() == ["es1/late: in the cluster now, or catching up with it"]


@pytest.mark.parametrize(("node", "calls"), [("db", ["finish", "show"]), ("late", ["finish", "show", "finish"])])
def test_the_last_summary_is_made_after_a_late_node_has_joined(
    play: Play, repairs: t.Any, monkeypatch: pytest.MonkeyPatch, node: str, calls: list[str]
) -> None:
    summaries = mock.Mock()
    summaries.finish.return_value = steps.summary.Answer(make_gossip("es2")["ansible_facts"]["es_gossip"])
    monkeypatch.setattr(steps.summary, "finish", summaries.finish)
    monkeypatch.setattr(steps.summary, "show", summaries.show)
    repairs.return_value.summarize.return_value = ["repaired"]
    for host in play.hosts:
        examine(play, repairs, host, **{node: DOWN})
    steps.await_cluster(play.make_task())
    assert summaries.show.called is (node == "late")
    steps.conclude(play.make_task())
    assert [call[0] for call in summaries.mock_calls] == calls
    assert summaries.finish.call_args.args[1].is_deferred is (node != "late")


@pytest.mark.parametrize(
    ("limit", "hosts", "is_named"), [("es1", ["es1"], True), ("es*", ["es1", "es2"], False), ("", ["es1"], False)]
)
def test_a_repair_gets_the_hold_of_this_run_and_only_the_consent_that_was_given(
    play: Play, repairs: t.Any, limit: str, hosts: list[str], is_named: bool
) -> None:
    play.hosts = hosts
    runs.note_hold("es1", "db", "me")
    steps.apply(play.make_task(ansible_limit=limit, stop_cluster="orders"), node="db")
    request = repairs.call_args.args[0]
    assert (request.is_named, request.accepts_outage, request.accepts_loss) == (is_named, True, False)
    repairs.return_value.apply.assert_called_once_with("me")


@pytest.mark.parametrize(("size", "corrupt"), [(8, []), (256, []), (256, ["/staged"])])
def test_a_copy_is_compared_with_the_end_of_its_source(
    monkeypatch: pytest.MonkeyPatch, size: int, corrupt: list[str]
) -> None:
    def read(parts: list[transfer.Part]) -> list[bytes]:
        ((_path, start, length, *_more),) = parts
        assert 0 <= start <= size - length
        return [content[start : start + length]]

    content, action = bytes(range(size)), mock.Mock()
    receiver = mock.Mock(put=mock.Mock(return_value=corrupt))
    monkeypatch.setattr(steps, "visit_host", mock.MagicMock())
    monkeypatch.setattr(transfer, "Machine", lambda host: receiver if host is action else mock.Mock(read=read))
    assert steps._Reach(action).copy_file(mock.Mock(path="/source", size=size), "/staged", "") == (not corrupt)
    piece = receiver.put.call_args.args[1]["/staged"]
    assert (piece.path, piece.used, piece.tail, piece.has_md5) == ("/source", size, content[-END_BYTES:].hex(), False)
