# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight names at once all that a fresh server lacks, and each remedy that it names works."""

from __future__ import annotations

import importlib.util
import ntpath
import pathlib
import typing as t
import zipfile
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.rules_quorum import (
    settle_unknown_quorum,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.archive import compute_checksum
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import answers, foreign
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.preflight import _ask_windows
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import (
    index_directory,
    preflight,
    prerequisites,
)
from tests.doubles.windows import registry, services
from tests.doubles.windows.machine import Machine
from tests.doubles.windows.software import NAMES
from tests.integration.windows.direct import Direct, start_powershell
from tests.integration.windows.test_first_error import install
from tests.integration.windows.test_powershell import PWSH
from tests.unit.plugin_utils.windows.test_windows_distribution import HOME

IP = "192.168.1.11"
ON_C = {"eventstore_data_dir": "c:\\es-data", "eventstore_log_dir": "c:\\es-log"}
OPEN = {"eventstore_firewall_clients": ["any"]}


class Server:
    """The first of three fresh servers."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.machine = Machine(folder)
        self.direct = Direct(self.machine, drives="")
        self.set()

    def set(self, **settings: t.Any) -> None:
        self.machine.write("machine", {"addresses": [IP], **settings})

    def plan(self, version: str, files: t.Sequence[str] = ("KurrentDB.exe",), **variables: t.Any) -> t.Any:
        archive = self.machine.folder / "es.zip"
        with zipfile.ZipFile(archive, "w") as made:
            for name in files:
                made.writestr(name, "")
        group = {"ansible_connection": "winrm", "eventstore_version": version, "eventstore_discovery": "seeds"}
        group |= {"eventstore_archive": str(archive), "eventstore_archive_checksum": compute_checksum(str(archive))}
        group |= variables
        whole = plan(
            {
                f"node{n}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"192.168.1.1{n}", **group}
                for n in (1, 2, 3)
            }
        )
        assert whole["problems"] == []
        return {**whole["hosts"]["node1"], "dns": whole["dns"], "provider": whole["provider"]}

    def look(self, *arguments: t.Any, **variables: t.Any) -> dict[str, t.Any]:
        return preflight.inspect(self.direct.host(), self.plan(*arguments, **variables))

    def problems(self, *arguments: t.Any, **variables: t.Any) -> dict[str, str]:
        found = self.look(*arguments, **variables)["problems"]
        return {problem["code"]: f"{problem['text']} {problem['hint']}" for problem in found}


@pytest.fixture
def server(tmp_path: pathlib.Path) -> Server:
    return Server(tmp_path)


def test_all_that_is_missing_is_named_at_once(server: Server) -> None:
    found = server.problems("26.0.3")
    assert sorted(found) == ["firewall-closed", "no-drive", "no-runtime"]
    assert "set eventstore_data_dir and eventstore_log_dir to another drive" in found["no-drive"]
    assert "1112, 2113" in found["firewall-closed"]
    server.set(has_runtime=True)
    assert server.problems("26.0.3", **ON_C, **OPEN) == {}
    assert list(server.machine.drives.rglob("*")) == [server.machine.drives / "C"]


def test_the_vendors_page_with_the_open_source_archive(server: Server) -> None:
    found = server.look("3.4.0", NAMES[:1])
    assert sorted(problem["code"] for problem in found["problems"]) == ["firewall-closed", "no-drive", "no-manager"]
    assert "WindowsManager.exe install -InstanceName es-cluster1 -ManagerConfig c:" in found["warnings"][0]
    assert "no-manager" not in server.problems("3.4.0", NAMES)
    assert server.look("5.0.11", NAMES)["warnings"] == []


@pytest.mark.parametrize(
    ("variable", "value"),
    [
        *((f"eventstore_{name}", "e:\\x") for name in ("root", "config_dir", "data_dir", "log_dir", "manager_log_dir")),
        ("eventstore_database_options", {"Index": "e:\\x"}),
    ],
)
def test_each_planned_drive_is_checked(server: Server, variable: str, value: object) -> None:
    variables = {**ON_C, **OPEN, "eventstore_manager_log_dir": "c:\\log", variable: value}
    assert f"{variable} is e:\\x" in server.problems("5.0.11", NAMES, **variables)["no-drive"]


@pytest.mark.parametrize(
    ("version", "files", "is_needed"),
    [("25.1.0", [], True), ("26.0.3", [prerequisites.RUNTIME.upper()], False), ("26.1.0", [], False)],
)
def test_the_runtime_is_needed_by_two_series(server: Server, version: str, files: list[str], is_needed: bool) -> None:
    assert list(server.problems(version, ["KurrentDB.exe", *files], **ON_C, **OPEN)) == ["no-runtime"] * is_needed


@pytest.mark.parametrize(
    ("settings", "variables", "told"),
    [
        ({"firewall": "off"}, {}, ""),
        ({"own_rules": [{"protocol": "TCP", "localport": ["1112", "2000-2200"]}]}, {}, ""),
        ({"own_rules": [{"protocol": "Any", "localport": ["Any"], "program": "c:\\x\\KurrentDB.exe"}]}, {}, ""),
        ({"own_rules": [{"protocol": "TCP", "localport": ["2113"]}]}, {}, "ports 1112 To have"),
        ({"own_rules": [{"protocol": "UDP", "localport": ["Any"]}]}, {}, "ports 1112, 2113"),
        ({"firewall": "policy"}, OPEN, "by group policy"),
    ],
)
def test_only_ports_that_no_rule_opens_are_refused(
    server: Server, settings: t.Any, variables: t.Any, told: str
) -> None:
    server.set(**settings)
    found = server.problems("26.1.0", **ON_C, **variables)
    assert [told in text for text in found.values()] == [True] * bool(told)


def test_a_controller_without_pywinrm_is_told_how_to_install_it(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(importlib.util, "find_spec", lambda _name: None)
    with pytest.raises(HostError, match="-m pip install pywinrm"):
        server.direct.host().require_plain_task()


def test_a_zip_of_compress_archive_is_unpacked(server: Server) -> None:
    assert install(server.direct, "top\\", f"top\\{NAMES[0]}", "top\\plugins\\one.dll")
    assert server.machine.get(f"{HOME}\\plugins\\one.dll") == b"content"


@pytest.mark.parametrize(
    ("links", "told"),
    [
        ({}, ""),
        ({"c:\\fast": "c:\\other"}, ""),
        ({"c:\\fast\\index": "c:\\es-data"}, "is the directory of the data"),
        ({"c:\\es-data": "c:\\other\\index", "c:\\fast": "c:\\other"}, "is the directory of the data"),
        ({"c:\\other": "c:\\es-log", "c:\\fast\\index": "c:\\other"}, "is the directory of the logs"),
        ({"c:\\es-data": "c:\\fast\\index\\data"}, ""),
        ({"c:\\es-data": "c:\\fast\\index\\scavenging"}, "contains the directory of the data"),
    ],
)
def test_an_index_that_leads_to_other_files_is_refused(server: Server, links: dict[str, str], told: str) -> None:
    for link, target in links.items():
        server.machine.make_directory(target)
        server.machine.path(link).parent.mkdir(exist_ok=True)
        server.machine.path(link).symlink_to(server.machine.path(target))
    found = server.problems("26.1.0", **ON_C, **OPEN, eventstore_database_options={"Index": "c:\\fast\\index"})
    assert {code: told in text for code, text in found.items()} == ({"unsafe-index": True} if told else {})


def test_an_index_with_other_files_is_refused(server: Server) -> None:
    server.machine.make_directory("c:\\es-data\\index")
    server.machine.put("c:\\es-data\\index\\indexmap", b"")
    assert server.problems("26.1.0", **ON_C, **OPEN) == {}
    server.machine.put("c:\\es-data\\index\\notes.txt", b"")
    assert "has other files: notes.txt" in server.problems("26.1.0", **ON_C, **OPEN)["unsafe-index"]


@pytest.mark.skipif(not PWSH, reason="PowerShell is missing; scripts/venv dev installs it with micromamba")
def test_powershell_finds_links_and_files(server: Server, tmp_path: pathlib.Path) -> None:
    server.machine.make_directory("c:\\data\\index")
    server.machine.put("c:\\data\\index\\notes.txt", b"")
    server.machine.path("c:\\link").symlink_to("data")
    links, files = index_directory.list_parts("c:\\data", "c:\\link\\index")
    with start_powershell(str(PWSH), tmp_path) as session:
        host = Direct(server.machine, session).host()
        assert host.ask_rows(links, 2, where="") == [[str(server.machine.path("c:\\link")), "data"]]
        assert "notes.txt" in answers.split_strings(host.ask(files, expected="PATHS", where=""))[0]


def install_node(server: Server, service: str, config: str, text: str) -> None:
    server.machine.make_directory(ntpath.dirname(config))
    server.machine.put(config, text.encode())
    services.install(server.machine, service, f"c:\\EventStore\\26.1.0\\KurrentDB.exe --config={config}", "", config)


def test_the_record_has_what_the_next_start_would_read(server: Server) -> None:
    assert server.look("26.1.0", **ON_C)["deployed"] == {"nodes": [], "managers": []}
    install_node(server, "es-cluster1-database", "c:\\old\\database.yaml", f"Db: c:\\old\\data\nNodeIp: {IP}\n")
    install_node(server, "es-cluster1-b-database", "c:\\b\\database.yaml", "Db: [\n")
    registry.write(server.machine, foreign.MACHINE_VARIABLES, {"KURRENTDB_NODE_PORT": "2200"})
    server.machine.make_directory("c:\\EventStore\\26.1.0\\config")
    server.machine.put("c:\\EventStore\\26.1.0\\config\\a.json", b'{"KurrentDB": {"Archive": {"Enabled": true}}}')
    server.set(foreign=[{"pid": 9, "parent": 1, "command": "c:\\x\\KurrentDB.exe --dev"}])
    own, other, loose = server.look("26.1.0", **ON_C)["deployed"]["nodes"]
    keys = ("is_ours", "running", "starts_at_boot", "version", "db", "address", "archive")
    assert [own[key] for key in keys] == [True, False, True, "26.1.0", "c:\\old\\data", f"{IP}:2200", True]
    assert [other[key] for key in keys] == [False, False, True, "26.1.0", None, None, None]
    assert (loose["is_ours"], loose["running"], "process 9" in loose["unknown"]) == (False, True, True)


def test_an_operation_counts_although_the_configuration_gets_another_directory(server: Server) -> None:
    config = "c:\\old\\database.yaml"
    install_node(server, "es-cluster1-database", config, "Db: c:\\es-data\n")
    task = MagicMock(variables={})
    task.open_windows().__enter__.side_effect = server.direct.host
    assert "restore" not in _ask_windows(task, server.plan("26.1.0", **ON_C))["nodes"][0]
    holds.acquire(str(server.machine.path(config)), "restore", "another run")
    holds.note_restore(str(server.machine.path(config)), "backup-1")
    (seen,) = _ask_windows(task, server.plan("26.1.0", **ON_C))["nodes"]
    assert (seen["hold"]["operation"], seen["restore"]) == ("restore", "backup-1")


def test_the_record_has_the_nodes_of_a_manager(server: Server) -> None:
    server.machine.put("c:\\manager.yaml", b"EnableWatchdog: true\nWatchdogConfig: c:\\list\n")
    server.machine.put("c:\\list", b"# --config c:\\first.yaml\r\n")
    server.machine.put("c:\\first.yaml", b"Db: c:\\first\n")
    line = f"{HOME}\\{NAMES[1]} -InstanceName es-cluster1 -ManagerConfig c:\\manager.yaml"
    services.install(server.machine, "es-cluster1", line, "", "")
    server.set(foreign=[{"pid": 9, "parent": 1, "command": f"{HOME}\\{NAMES[0]} --config c:\\first.yaml"}])
    found = server.look("3.4.0", NAMES)["deployed"]
    seen = [(one["name"], one["is_ours"], one["running"], one["db"]) for one in (*found["managers"], *found["nodes"])]
    assert seen == [("manager", True, False, ""), ("first", True, True, "c:\\first")]  # it has outlived its manager


def test_a_node_is_down_only_without_a_service_and_a_listener(server: Server) -> None:
    machine = server.plan("26.1.0", **ON_C)
    services.install(server.machine, "es-cluster1-database", "c:\\KurrentDB.exe", "", "")
    assert preflight.inspect_nodes(server.direct.host(), machine)[0]["is_down"]
    server.set(foreign=[{"pid": 9, "parent": 1, "command": "", "sockets": [f"{IP}:2113"]}])
    assert not preflight.inspect_nodes(server.direct.host(), machine)[0]["is_down"]


@pytest.mark.parametrize(("down", "code"), [(["a"], "quorum-unknown"), (["a", "b"], "no-quorum")])
def test_the_quorum_is_lost_if_too_many_nodes_are_down(down: list[str], code: str) -> None:
    gossip: t.Any = {"cluster_size": 3, "quorum_size": 2, "problems": [{"code": "quorum-unknown"}]}
    assert [problem["code"] for problem in settle_unknown_quorum(gossip, down)["problems"]] == [code]
