# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks before an upgrade from 5.x or earlier, from the step to a log and to scripted nodes."""

from __future__ import annotations

import json
import os
import re
import socket
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import Note
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles import clients, log_checks
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import admin_login, host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import windows_clients
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import (
    upgrade,
    upgrade_plan,
    upgrade_review,
    upgrade_run,
)
from tests.doubles import logs, upgrades
from tests.doubles.gossip.server import Act, ScriptedCluster

WORKER = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0")[2:])  # two workers can run tests of this file at once
ADDRESSES = {"es1": f"127.{WORKER}.93.1", "es2": f"127.{WORKER}.93.2"}
LEADER, FOLLOWER = (f"{address}:2113" for address in ADDRESSES.values())
NOT_JSON = 0x27
KNOWN, UNKNOWN = "secret", "another"


class Cluster:
    """A leader on es1 and a follower on es2, whose modules run in this process. Both have the same log."""

    def __init__(self, folder: Path, nodes: ScriptedCluster) -> None:
        self.folder, self.nodes, self.log = folder, nodes, logs.Writer(folder / "db")
        self.log.version = 0
        self.log.elect()
        self.shown: list[str] = []
        self.calls: list[tuple[str, str]] = []
        self.unreachable: list[str] = []
        self.is_healthy = True
        self.platform, self.pending = "linux", list(ADDRESSES)
        for address in (LEADER, FOLLOWER):
            self.answer(address, "/info", {})

    def answer(self, address: str, path: str, body: object, **how: t.Any) -> None:
        self.nodes.answer(address, path, Act(json.dumps(body).encode(), **how))

    def call_on(self, task: t.Any, host: str, function: t.Any, *arguments: object, **keywords: object) -> object:
        if host in self.unreachable:
            raise AnsibleConnectionFailure("no route")
        self.calls.append((function.__name__.partition("_")[0], host))
        return host_calls.call(task, function, *arguments, **keywords)

    def make_plan(self, version: str) -> t.Any:
        given = {
            "eventstore_version": version,
            "eventstore_discovery": "seeds",
            "eventstore_data_dir": str(self.log.close()),
        }
        given |= {"eventstore_log_dir": str(self.folder / "log")}
        given |= {"eventstore_tls": "insecure"} if version.startswith("2") else {}
        made: t.Any = plan({host: {**given, "eventstore_int_ip": address} for host, address in ADDRESSES.items()})
        for machine in made["hosts"].values():
            machine["platform"] = self.platform
        return made

    def run(self, step: str, old: str, new: str, *, check: bool = False, **given: object) -> dict[str, t.Any]:
        members = [
            {"name": f"{host}/database", "host": host, "address": address, "state": state, "es_version": old}
            | {"in_sync": True, "is_alive": True, "writer_checkpoint": 100}
            for host, address, state in (("es1", LEADER, "Master"), ("es2", FOLLOWER, "Slave"))
        ]
        gossip: t.Any = {"master": members[0], "members": members, "problems": [], "healthy": self.is_healthy}
        gossip["has_quorum"] = self.is_healthy
        gossip |= {"quorum_size": 2, "cluster_size": 2}
        hop = {"from": old, "to": new, "nodes": [f"{host}/database" for host in self.pending], "one_way": []}
        upgrades.begin(hop, stops_all=True)  # which leaves the projections alone
        notes.keep(upgrade_run.REVIEW, upgrade_run.Review(Note(old, new, position=0)))
        variables = {
            "preflight_plan": self.make_plan(old if step == "plan" else new),
            "upgrade_previous": {"plan": self.make_plan(old)},
            "hostvars": {host: {} for host in ADDRESSES},
            "upgrade_to": new,
            "ansible_facts": {"es_gossip": gossip},
            **given,
        }
        steps = {"plan": upgrade_plan.explain, "review": upgrade.review, "finish": upgrade.finish}
        return upgrades.take(steps[step], variables, check=check)

    @property
    def said(self) -> str:
        return " ".join(" ".join(self.shown).split())


def make_checks(_plan: object, _nodes: object, note: Note, **_how: object) -> Mock:
    return Mock(warnings=[], review=Mock(return_value=note))


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Cluster]:
    with ScriptedCluster({"admin": KNOWN}) as nodes:
        made = Cluster(tmp_path, nodes)
        upgrades.isolate(monkeypatch, tmp_path)
        monkeypatch.setattr(host_calls, "call_on", made.call_on)
        monkeypatch.setattr(upgrade_run, "Upgrade", make_checks)
        for each in (upgrade_plan, upgrade_review):
            monkeypatch.setattr(each, "show", made.shown.append)
        monkeypatch.setattr(upgrade, "Display", lambda: SimpleNamespace(warning=made.shown.append))
        monkeypatch.setattr(upgrade_run.UpgradeRun, "connect", Mock())
        monkeypatch.setattr(log_checks, "NICE", 0)
        monkeypatch.setattr(procfs, "connections", list)
        yield made


def test_a_loss_is_refused_at_its_hop_until_its_code_is_typed(cluster: Cluster) -> None:
    cluster.log.write(b"$$large", 0, b'{"$tb":3000000000}')
    cluster.log.write(b"$$plain", 0, b'{"$tb":3}', flags=NOT_JSON)
    cluster.run("review", "3.4.0", "3.9.4")
    assert "For a later upgrade: - truncation-overflows: 1 stream: large" in cluster.said
    for old, new, code in (("3.9.4", "4.0.3", "truncation-overflows"), ("5.0.11", "20.10.6", "metadata-not-json")):
        with pytest.raises(TaskFailure, match=f"-e accept_loss=another,{code}`") as refused:
            cluster.run("review", old, new, accept_loss="another", upgrade_accept=new)
        assert refused.value.result["codes"] == [code]
        assert f"accept_loss={code}" in cluster.run("review", old, new, check=True)["warnings"][-1]
        cluster.run("review", old, new, accept_loss=code)


def test_an_upgrade_that_has_begun_is_not_refused(cluster: Cluster) -> None:
    cluster.log.write(b"$$large", 0, b'{"$tb":3000000000}')
    cluster.pending = ["es1"]
    cluster.run("review", "3.9.4", "4.0.3")
    assert (cluster.calls, "not checked" in cluster.said) == ([], True)


def test_later_versions_are_not_scanned(cluster: Cluster) -> None:
    cluster.run("review", "22.10.5", "24.10.14")
    cluster.run("plan", "24.10.14", "26.0.4")
    assert cluster.calls == []


def test_insecure_ends_acls(cluster: Cluster) -> None:
    (warning,) = cluster.run("review", "5.0.11", "20.10.6", check=True)["warnings"]
    assert ("ends users and ACLs" in warning, "DisableExternalTcpTls" in warning) == (True, True)


def test_losses_come_first_and_the_report_has_all_names(cluster: Cluster, tmp_path: Path) -> None:
    cluster.log.write(b"$$invalid", 0, b"", kind=b"$metadata")
    for number in range(12):
        cluster.log.write(b"$$<b>\x1b%02d" % number, 0, b'{"$tb":3}', flags=NOT_JSON)
    cluster.run("plan", "3.4.0", "26.1.0", eventstore_report=str(tmp_path / "plan.html"))
    parts = [
        "CAN LOSE DATA: - metadata-not-json: 12 streams: <b>?00,",
        "09 and 2 more",
        "Upgrade 1 of",
        "Notices:",
        "Not checked:",
    ]
    assert list(map(cluster.said.index, parts)) == sorted(map(cluster.said.index, parts))
    assert "transaction" not in cluster.said.partition("Notices:")[2]
    assert (tmp_path / "plan.html").read_text().count("<code>&lt;b&gt;") == 12
    assert cluster.calls == [("scan", "es2"), ("ask", "es2"), ("ask", "es1")]


def test_each_node_is_asked_for_the_deleted_streams(cluster: Cluster) -> None:
    for name, status in (("gone", 410), ("back", 200), ("scavenged", 404)):
        cluster.log.write(name.encode(), 0, b"", flags=0x2E)
        cluster.answer(FOLLOWER, f"/streams/{name}/head/backward/1", {}, status=410, needs_user=True)
        cluster.answer(LEADER, f"/streams/{name}/head/backward/1", {}, status=status, needs_user=True)
    cluster.run("plan", "4.1.4", "5.0.11")
    assert "still deleted: that needs eventstore_admin_password" in cluster.said
    assert "deleted-stream-is-back" not in cluster.said
    cluster.run("plan", "4.1.4", "5.0.11", eventstore_admin_password=KNOWN)
    assert "deleted-stream-is-back: 2 streams: back, scavenged" in cluster.said


def test_clients_and_projections(cluster: Cluster) -> None:
    external = {"isExternalConnection": True}
    connections = [
        {"remoteEndPoint": "10.0.0.5:40000", "clientConnectionName": "shop", **external},
        {"remoteEndPoint": "10.0.0.6:40000", **external},
        {"remoteEndPoint": "10.0.0.2:1112", "isExternalConnection": False},
    ]
    cluster.answer(FOLLOWER, "/stats/tcp", connections)
    cluster.answer(LEADER, "/subscriptions", [{"eventStreamId": "s", "groupName": "g", "connectionCount": 1}])
    cluster.answer(LEADER, "/subscriptions/s/g/info", {"connections": [{"from": "10.0.0.7:1"}]})
    listed = [("behind", "Running", "C:0/P:-1"), ("saved", "Running", "C:9/P:9"), ("off", "Stopped", "")]
    projections = [
        {"name": name, "status": status, "lastCheckpoint": at, "position": "C:9/P:9"} for name, status, at in listed
    ]
    cluster.answer(LEADER, "/projections/any", {"projections": projections})
    day = Path(cluster.make_plan("5.0.11")["hosts"]["es1"]["nodes"][0]["log"], "2027-01-02")
    day.mkdir(parents=True)
    properties = {"serviceType": "External", "securityType": "Normal", "remoteEndPoint": "10.0.0.9:4"}
    (day / "10.0.0.1-2113-cluster-node.log").write_text(
        "[PID:1 INFO  TcpService ] External TCP connection accepted: [Normal, 10.0.0.8:3, L10.0.0.1:1113, {c6}].\n"
        "[PID:1 INFO  TcpService ] External TCP connection accepted: [Normal, 10.0.0.5:3, L10.0.0.1:1113, {c7}].\n"
        "[PID:1 INFO  TcpService ] Internal TCP connection accepted: [Normal, 10.0.0.3:3, L10.0.0.1:1112, {c8}].\n"
        + json.dumps({"Message": "{serviceType} TCP connection accepted: [...]", "EventProperties": properties})
    )
    cluster.run("plan", "5.0.11", "26.1.0")
    assert "- tcp-clients: 5 clients: 10.0.0.5 (shop), 10.0.0.6, 10.0.0.7, 10.0.0.8, 10.0.0.9 " in cluster.said
    assert "- old-tcp-clients: 4 clients: 10.0.0.6," in cluster.said
    assert "- projection-replays: 1 projection: behind " in cluster.said


def test_a_connected_client_is_found_among_the_sockets() -> None:
    with socket.create_server(("127.0.93.1", 0)) as server:
        port = server.getsockname()[1]
        with socket.create_connection(("127.0.93.1", port), source_address=("127.0.93.7", 0)):
            assert [each["address"] for each in clients.find_on_host(port, None)] == ["127.0.93.7"]


def test_the_events_that_groups_can_skip_are_named(cluster: Cluster) -> None:
    cluster.log.write(b"s", 9)
    for group, number in ((b"slow", 4), (b"waiting", 9), (b"done", 9)):
        cluster.log.write(b"$persistentsubscription-s::%b-checkpoint" % group, 0, b"%d" % number)
        cluster.answer(LEADER, f"/subscriptions/s/{group.decode()}/info", {"retryBufferCount": group == b"waiting"})
    cluster.run("review", "3.4.0", "3.9.4")
    assert "2 groups: s::slow (event 4), s::waiting (event 9) " in cluster.said
    cluster.log.write(b"$persistentsubscription-s::slow-checkpoint", 1, b"6")
    cluster.log.elect()
    cluster.run("finish", "3.4.0", "3.9.4")
    assert "s::slow (event 6)" in cluster.shown[-1]
    cluster.shown.clear()
    cluster.run("review", "3.9.4", "4.0.3")
    assert "s::slow" not in cluster.said


def test_windows_is_asked_without_a_password(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    client = clients.Client(address="10.0.0.5", name="", is_old=None)
    monkeypatch.setattr(windows_clients, "find_clients", Mock(return_value=([client], ["The log of es1"])))
    cluster.platform = "windows"
    group = {"eventStreamId": "s", "groupName": "g", "lastProcessedEventNumber": 4, "lastKnownEventNumber": 9}
    cluster.answer(LEADER, "/subscriptions", [group])
    cluster.run("plan", "3.4.0", "26.1.0", eventstore_admin_password=UNKNOWN)  # the nodes would answer 401
    for text in ("s::g (event 4)", "cannot be read on Windows", "1 client: 10.0.0.5", "The log of es1"):
        assert text in cluster.said
    assert cluster.calls == []


def test_what_cannot_be_read_is_said_and_refuses_nothing(cluster: Cluster) -> None:
    cluster.unreachable = ["es2"]
    cluster.run("review", "3.9.4", "4.0.3")
    assert cluster.calls[0] == ("scan", "es1")
    cluster.unreachable = ["es1", "es2"]
    cluster.run("review", "3.9.4", "4.0.3")
    assert "queries: es2: no route; es1: no route" in cluster.said


@pytest.mark.parametrize(
    ("old", "new", "is_scanned"), [("5.0.8", "5.0.11", False), ("4.1.4", "5.0.11", True), ("5.0.8", "20.10.6", True)]
)
def test_the_log_is_scanned_only_if_it_matters(cluster: Cluster, old: str, new: str, is_scanned: bool) -> None:
    for step in ("plan", "review"):
        cluster.run(step, old, new)
    assert cluster.calls.count(("scan", "es2")) == (2 if is_scanned else 0)
    assert ("nothing in it affects" in cluster.said) != is_scanned


def test_the_plan_needs_no_vault(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(admin_login, "find", Mock(side_effect=AnsibleError("undecryptable")))
    cluster.log.write(b"$$large", 0, b'{"$tb":3000000000}')
    cluster.run("plan", "3.4.0", "5.0.11")
    assert cluster.said.startswith("The upgrade can lose data. Upgrade 2 can lose data: truncation-overflows.")
    assert "eventstore_admin_password cannot be read" in cluster.said.partition("Not checked:")[2]


def test_what_an_earlier_hop_has_lost_is_a_notice(cluster: Cluster) -> None:
    cluster.log.write(b"$$large", 0, b'{"$tb":3000000000}')
    cluster.log.write(b"s", 9)
    cluster.log.write(b"$persistentsubscription-s::slow-checkpoint", 0, b"4")
    cluster.run("review", "4.0.3", "4.1.4")
    assert cluster.said.startswith("Notices: - truncation-overflows")
    assert ("may have skipped" in cluster.said, "catch up" in cluster.said) == (True, False)


def test_a_checkpoint_beyond_its_stream_is_a_loss_that_refuses_nothing(cluster: Cluster) -> None:
    cluster.log.version = 1
    cluster.log.write(b"s", 4)
    for group, number in ((b"s::ahead", 5), (b"s::done", 4), (b"empty::new", 0)):
        cluster.log.write(b"$persistentsubscription-%b-checkpoint" % group, 0, b"%d" % number)
    cluster.run("review", "4.0.3", "4.1.4")
    assert "DATA: - checkpoint-beyond-stream: 1 group: s::ahead (checkpoint 5, last event 4) " in cluster.said


def test_all_tcp_clients_of_a_later_version_are_named(cluster: Cluster) -> None:
    connections = [{"remoteEndPoint": f"10.0.0.{number}:1", "isExternalConnection": True} for number in range(10, 22)]
    cluster.answer(FOLLOWER, "/stats/tcp", connections)
    cluster.unreachable = ["es1"]
    cluster.run("plan", "21.10.11", "26.0.4")
    for text in ("Notices: - tcp-clients: 12", "10.0.0.21", "es1: no route", "TELEMETRY_OPTOUT", "Node.js needs"):
        assert cluster.said.count(text) == 1
    assert cluster.calls == [("add", "es2")]


@pytest.mark.parametrize(
    ("old", "command"),
    [
        ("3.4.0", "rolling_upgrade -e eventstore_version=3.9.4 -e stop_cluster=cluster1 -e upgrade_accept=3.9.4"),
        (
            "5.0.11",
            "full_stop_upgrade -e eventstore_version=20.10.6 -e stop_cluster=cluster1 -e upgrade_accept=20.10.6",
        ),
        ("26.0.3", "rolling_upgrade -e eventstore_version=26.0.4 -e stop_cluster=cluster1"),
    ],
)
def test_the_plan_ends_with_the_next_command(cluster: Cluster, tmp_path: Path, old: str, command: str) -> None:
    cluster.run("plan", old, "26.0.4", eventstore_report=str(tmp_path / "plan.html"))
    assert cluster.said.endswith(f"`ansible-playbook eventstore.cluster.{command}`")
    assert f"{command}</code>" in (tmp_path / "plan.html").read_text()
    assert "Next: 1. Make a backup" in cluster.said
    cluster.is_healthy = False
    lines = cluster.run("plan", old, "26.0.4")["lines"]
    assert (lines[0], lines[-1].endswith(".status`")) == ("The cluster is not ready.", True)


def test_the_report_is_the_plan(cluster: Cluster, tmp_path: Path) -> None:
    path = tmp_path / "plan.html"
    cluster.run("plan", "4.1.4", "20.10.6", eventstore_report=str(path))
    head, first, second = re.split(r"<h2>Upgrade \d of 2", path.read_text())
    for text in ("Upgrade 2 stops all nodes", "need changes for 5.0.11, 20.10.6", "playbook migrate"):
        assert text in head
    for text in ("Projections pause", "version 2 of the file indexmap", "Update TCP clients"):
        assert first.count(text) == 1
    for text in ("No reads or writes", "migrate.rst#client-applications", "ExtHttpPort", "anonymous-access"):
        assert text in second
    cluster.run("plan", "26.0.4", "26.0.4", eventstore_report=str(path))
    assert "Nothing to upgrade" in path.read_text()
