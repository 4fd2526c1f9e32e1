# SPDX-License-Identifier: GPL-3.0-or-later
"""es_service brings a real .NET service, in the place of a node, to its states in the service control manager of wine.

The scripts run in the engine of PowerShell for Windows. tests/doubles/windows/wine/missing.ps1 has what wine lacks.
"""

from __future__ import annotations

import json
import os
import pathlib
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import services
from ansible_collections.eventstore.cluster.plugins.module_utils.service.task import ARGUMENTS, make_peers
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.service import WindowsService
from tests.doubles.windows.wine import dotnet
from tests.support.lab_site import curl, wait_for

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not dotnet.IS_INSTALLED, reason=dotnet.SKIP_REASON)]

GOSSIP = pathlib.Path(__file__).parents[2] / "unit/fixtures/gossip/24.10.json"
OLD, NEW = "24.10.6", "26.1.0"
PROGRAMS = {
    OLD: f"c:\\Event Store\\{OLD}\\EventStore.ClusterNode.exe",
    NEW: f"c:\\Event Store\\{NEW}\\KurrentDB.exe",
}


class Node:
    """A node with its files; ``bring`` makes it a service."""

    def __init__(self, engine: dotnet.Engine, number: int, *, cluster_size: int = 1, state: str = "Leader") -> None:
        self.windows, self._engine, self.state = engine.windows, engine, state
        self.name, self.ip = f"es{number}", f"127.0.184.{number}"
        self.config, self.data = f"c:\\Event Store\\{self.name}.yaml", f"d:\\node data\\{self.name}"
        options = {"NodeIp": self.ip, "NodePort": 2113, "ReplicationIp": self.ip, "Insecure": "true"}
        options |= {"ClusterSize": cluster_size, "Db": self.data}
        self.text = "".join(f"{name}: {value}\r\n" for name, value in options.items()).encode()
        self.windows.put(self.config, self.text)
        self.serve("info", {"esVersion": "VERSION", "state": state.lower()})

    def serve(self, name: str, answer: dict[str, t.Any]) -> None:
        self.windows.put(f"{self.data}\\{name}.json", json.dumps(answer).encode())

    def bring(self, state: str, version: str = OLD, **more: t.Any) -> dict[str, t.Any]:
        params = {name: spec.get("default") for name, spec in ARGUMENTS.items()}
        params |= {"name": self.name, "kind": "database", "state": state, "version": version, "config": self.config}
        params |= {"executable": PROGRAMS[version], **more}
        host = WindowsHost(t.cast("t.Any", self._engine), "wine", False)
        return WindowsService(host, params).bring_to(state, make_peers(params))

    def list_pids(self) -> list[int]:
        """List the processes of the node, as Linux has them."""
        found = self.windows.list_processes()
        return [process.pid for process in found if f"--config={self.config}" in (process.info["cmdline"] or [])]

    @property
    def version(self) -> str:
        status, body = curl(f"http://{self.ip}:2113/info")
        return json.loads(body)["esVersion"] if status == 200 else ""

    @property
    def registry(self) -> str:
        return self.windows.run("reg.exe", "query", services.KEY + self.name).stdout


@pytest.fixture(scope="module")
def engine(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[dotnet.Engine]:
    with dotnet.start_windows(tmp_path_factory.mktemp("wine")) as started:
        for program in PROGRAMS.values():
            started.windows.build("Node.cs", program)
        yield started


@pytest.fixture(autouse=True)
def recovery(monkeypatch: pytest.MonkeyPatch) -> None:
    """Wine stores no recovery actions."""
    monkeypatch.setattr(services, "recovers", lambda _settings: True)


def test_a_node_from_its_creation_to_its_removal(engine: dotnet.Engine) -> None:
    node = Node(engine, 1)
    started = node.bring("started")
    assert (started["changed"], started["status"], started["answer"]["version"]) == (True, "RUNNING", OLD)
    assert f'"{PROGRAMS[OLD]}" --config="{node.config}"' in node.registry
    assert services.LOCAL_SERVICE in node.registry
    (first,) = node.list_pids()

    again = node.bring("started")
    assert (again["changed"], again["restart_needed"], again["warnings"]) == (False, [], [])
    assert node.bring("restarted")["pid"]
    (second,) = node.list_pids()
    assert second != first

    stopped = node.bring("stopped")
    assert (stopped["status"], stopped["start_mode"], stopped["warnings"]) == ("STOPPED", "disabled", [])
    wait_for(lambda: not node.list_pids(), 30)
    engine.windows.run("sc.exe", "start", node.name)  # as the scheduled task does
    assert (node.list_pids(), node.bring("stopped")["changed"]) == ([], False)

    assert node.bring("absent")["changed"]
    assert not node.bring("absent")["changed"]
    assert "ImagePath" not in node.registry


def test_a_node_that_has_exited_by_itself_is_stopped_without_an_error_and_is_started_again(
    engine: dotnet.Engine,
) -> None:
    node = Node(engine, 2)
    node.bring("started")
    curl(f"http://{node.ip}:2113/exit")
    wait_for(lambda: not node.list_pids(), 30)
    # The reason for the scheduled task: the recovery of Windows sees no failure.
    assert "WIN32_EXIT_CODE    : 0 " in engine.windows.run("sc.exe", "query", node.name).stdout
    found = node.bring("installed")
    assert (found["status"], found["pid"]) == ("STOPPED", None)
    assert (node.bring("started")["changed"], node.version) == (True, OLD)


def test_an_upgrade_switches_program_and_file_and_a_failed_one_switches_them_back(engine: dotnet.Engine) -> None:
    node = Node(engine, 3)
    upgrade = {"from": OLD, "executable": PROGRAMS[OLD], "files": [node.config], "revive": True}
    config, staged = (engine.windows.locate(path) for path in (node.config, f"{node.config}.{NEW}"))
    node.bring("started")

    staged.write_bytes(node.text.replace(b"NodePort: 2113\r\n", b""))  # OnStart throws, as it knows no defaults
    with pytest.raises(ServiceError, match=f"(?s){NEW} failed: .*{OLD} runs again"):
        node.bring("restarted", NEW, upgrade=upgrade)
    assert (node.version, config.read_bytes()) == (OLD, node.text)

    new_text = node.text + b"NodePriority: 1\r\n"
    staged.write_bytes(new_text)
    assert node.bring("restarted", NEW, upgrade=upgrade)["restart_needed"] == []
    assert (node.version, config.read_bytes()) == (NEW, new_text)
    assert f'"{PROGRAMS[NEW]}" --config="{node.config}"' in node.registry


@pytest.mark.skipif(os.geteuid() != 0, reason="a claim connects from a port below 1024, which only root may on Linux")
def test_one_node_of_three_is_stopped_under_a_claim_and_a_second_one_is_not(engine: dotnet.Engine) -> None:
    states = {11: "Leader", 12: "Follower", 13: "Follower"}
    nodes = [Node(engine, number, cluster_size=3, state=state) for number, state in states.items()]
    sample = json.loads(GOSSIP.read_text())["members"][0]
    members = [
        {**sample, "state": node.state, "instanceId": f"{number:08}{sample['instanceId'][8:]}"}
        | {name: node.ip for name in sample if name.endswith("Ip")}
        for number, node in zip(states, nodes)
    ]
    for node in nodes:
        node.serve("gossip", {"members": members, "serverIp": node.ip, "serverPort": 2113})
        node.bring("started")
    cluster = {name: spec.get("default") for name, spec in ARGUMENTS["cluster"]["options"].items()}
    cluster |= {"name": "wine", "cluster_size": 3, "endpoints": [f"{node.ip}:2113" for node in nodes]}
    _leader, second, third = nodes

    with pytest.raises(ServiceError, match="cluster is not set"):
        third.bring("stopped")
    assert third.bring("stopped", cluster=cluster)["status"] == "STOPPED"
    with pytest.raises(ServiceError, match="1 of 3 nodes would remain"):
        second.bring("stopped", cluster={**cluster, "wait": 0.0})
    assert [node.version for node in nodes] == [OLD, OLD, ""]
