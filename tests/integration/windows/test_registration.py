# SPDX-License-Identifier: GPL-3.0-or-later
"""One node as a service of the stand-in, without Ansible: its settings, its upgrade, and their rollbacks."""

from __future__ import annotations

import json
import pathlib
import types
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.task import ARGUMENTS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.service import WindowsService
from tests.doubles.service_tasks import make_task
from tests.doubles.windows import rights, services, shells, tasks
from tests.doubles.windows.action import WithoutTask
from tests.doubles.windows.machine import Machine
from tests.support.lab_site import curl

IP = "127.0.181.11"
OLD, NEW = "24.10.6", "26.1.0"
PROGRAMS = {OLD: f"c:\\e s\\{OLD}\\EventStore.ClusterNode.exe", NEW: f"c:\\e s\\{NEW}\\KurrentDB.exe"}
CONFIG, DATA = "c:\\e s\\database.yaml", "d:\\data"
TEXT = f"NodeIp: {IP}\nReplicationIp: {IP}\nInsecure: true\nDb: {DATA}\nLog: d:\\log\n".encode()
UPGRADE = {"from": OLD, "executable": PROGRAMS[OLD], "files": [CONFIG], "revive": True}


class Node(WithoutTask):
    """A machine with both versions; stands where the action plugin does."""

    def __init__(self, folder: pathlib.Path, ip: str = IP) -> None:
        self.ip = ip
        self._play_context = types.SimpleNamespace(no_log=False, remote_addr=ip)
        self._connection = types.SimpleNamespace(
            transport="winrm", close=lambda: None, _play_context=self._play_context
        )
        self.machine = Machine(folder, "CD")
        self.set()
        for version, program in PROGRAMS.items():
            self.machine.make_directory(f"c:\\e s\\{version}")
            self.machine.put(program, version.encode())
        for directory in (DATA, "d:\\log"):
            self.machine.make_directory(directory)
        self.machine.put(CONFIG, TEXT.replace(IP.encode(), ip.encode()))

    def set(self, **settings: t.Any) -> None:
        self.machine.write("machine", {"addresses": [self.ip], **settings})

    def bring(self, state: str, version: str = OLD, *, check: bool = False, **more: t.Any) -> dict[str, t.Any]:
        params = {name: spec.get("default") for name, spec in ARGUMENTS.items()}
        params |= {"name": "es", "kind": "database", "state": state, "version": version, "config": CONFIG}
        params |= {"executable": PROGRAMS[version], **more}
        return WindowsService(WindowsHost(t.cast("t.Any", self), "one", check), make_task(params)).bring_to(state, None)

    @property
    def service(self) -> services.Service:
        return self.machine.read("services")["es"]

    @property
    def version(self) -> str:
        status, body = curl(f"http://{self.ip}:2113/info")
        return ".".join(json.loads(body)["esVersion"].split(".")[:3]) if status == 200 else ""

    def _transfer_file(self, source: str, path: str) -> None:
        self.machine.put(path, pathlib.Path(source).read_bytes())

    def _transfer_data(self, path: str, data: bytes) -> None:
        self.machine.put(path, data)

    def _low_level_execute_command(self, command: str, *, sudoable: bool) -> dict[str, t.Any]:
        assert not sudoable
        ran = shells.evaluate(self.machine, command)
        return {"stdout": "\r\n".join(ran.output), "stderr": "\n".join(ran.errors), "rc": ran.code}


@pytest.fixture
def node(tmp_path: pathlib.Path) -> t.Iterator[Node]:
    made = Node(tmp_path)
    yield made
    services.end_all(made.machine)


def test_the_task_starts_a_node_that_has_exited_and_not_one_that_was_stopped(node: Node) -> None:
    assert node.bring("started", check=True)["changed"]
    assert node.machine.read("services") == {}
    node.bring("started")
    assert not node.bring("started")["changed"]
    services.stop(node.machine, "es")
    tasks.run_due(node.machine, 50)
    assert services.process(node.service)
    node.bring("stopped")
    tasks.run_due(node.machine, 50)
    assert not services.process(node.service)
    node.bring("absent")
    assert (node.machine.read("services"), node.machine.read("tasks")) == ({}, {})


def test_no_task_starts_a_service_that_is_only_installed(node: Node) -> None:
    node.bring("installed")
    assert (node.machine.read("tasks"), node.service["start"]) == ({}, services.AUTOMATIC)
    assert node.service["image"] == f'"{PROGRAMS[OLD]}" --config="{CONFIG}"'


def test_the_account_changes_with_a_restart_and_goes_back_if_the_node_fails(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    node.bring("started", user="LocalSystem")
    assert not rights.local_service_writes(node.machine, DATA)
    (reason,) = node.bring("started")["restart_needed"]
    assert ("LocalService" in reason, node.service["account"]) == (True, "LocalSystem")
    with monkeypatch.context() as patched:
        patched.setattr(rights, "local_service_writes", lambda *_asked: False)
        with pytest.raises(ServiceError, match="LocalSystem runs again"):
            node.bring("restarted")
    assert (node.service["account"], node.version) == ("LocalSystem", OLD)
    assert node.bring("restarted")["restart_needed"] == []
    assert (node.service["account"], node.version) == ("NT AUTHORITY\\LocalService", OLD)


def test_an_upgrade_switches_files_and_program_and_a_failed_one_switches_them_back(node: Node) -> None:
    node.bring("started")
    new_text = TEXT + b"NodePriority: 1\n"
    node.machine.put(f"{CONFIG}.{NEW}", new_text)
    pid = node.service["pid"]
    with pytest.raises(ServiceError, match="a rollback would be impossible"):
        node.bring("restarted", NEW, upgrade={**UPGRADE, "executable": "c:\\gone.exe"})
    assert node.bring("restarted", NEW, upgrade=UPGRADE, check=True)["changed"]
    assert node.service["pid"] == pid
    node.set(fails_in=NEW)
    with pytest.raises(ServiceError, match=f"(?s){NEW} failed: .*1067.*{OLD} runs again"):
        node.bring("restarted", NEW, upgrade=UPGRADE)
    assert (node.version, node.machine.get(CONFIG), node.machine.get(f"{CONFIG}.{NEW}")) == (OLD, TEXT, new_text)
    with pytest.raises(ServiceError, match=f"It is stopped, with the files of {NEW}"):
        node.bring("restarted", NEW, upgrade={**UPGRADE, "revive": False})
    assert (node.version, node.service["start"]) == ("", services.OFF)
    node.set()
    assert node.bring("restarted", NEW, upgrade=UPGRADE)["restart_needed"] == []
    assert (node.version, node.machine.get(CONFIG), node.machine.get(f"{CONFIG}.{OLD}")) == (NEW, new_text, TEXT)


@pytest.mark.parametrize("parts", [[], ["environment"]])
def test_a_restart_leaves_another_version_and_account_pending(node: Node, parts: list[str]) -> None:
    node.bring("started")
    before = dict(node.service)
    assert node.bring("started", NEW, user="LocalSystem", redefine=parts)["restart_needed"] == []
    node.bring("restarted", NEW, user="LocalSystem", redefine=parts)
    assert (node.version, node.service["account"]) == (OLD, before["account"])
