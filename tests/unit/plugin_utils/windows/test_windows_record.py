# SPDX-License-Identifier: GPL-3.0-or-later
"""Which servers a Windows host has, whose they are and whether they run: scale and site decide on stops by that."""

from __future__ import annotations

import base64
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import foreign, nssm
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.record import read_record
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

CONFIG, MANAGER_CONFIG, WATCHDOG = "c:\\es\\database.yaml", "c:\\es\\manager.yaml", "c:\\es\\watchdog.esconfig"
PROGRAM, MANAGER_PROGRAM = "c:\\5.0.11\\EventStore.ClusterNode.exe", "c:\\5.0.11\\EventStore.WindowsManager.exe"
NODE, MANAGER = f"{PROGRAM} --config={CONFIG}", f"{MANAGER_PROGRAM} -ManagerConfig {MANAGER_CONFIG}"
FILE = {CONFIG: b"Db: d:\\db"}
WATCHED = {
    **FILE,
    MANAGER_CONFIG: f"WatchdogConfig: {WATCHDOG}".encode(),
    WATCHDOG: f"# --config {CONFIG} --db d:\\watched\n# --mem-db\n".encode(),
}
OWN = foreign.Service(7, "Auto", "es-database", NODE)


def read(
    host: MemoryHost, *services: foreign.Service, processes: t.Sequence[str] = (), version: str = "5.0.11"
) -> t.Any:
    """Read the record of the cluster es. ``processes``: the pid, the parent and the command line of each."""
    rows = ["\t".join(map(str, service)) for service in services]
    host.answers["EsServices"] = "ROWS:" + base64.b64encode("\0".join(rows).encode()).decode()
    host.answers["EsProcesses"] = "PROCESSES:" + base64.b64encode("\0".join(processes).encode()).decode()
    machine: t.Any = {
        "service_name": "es",
        "software": {"home": f"c:\\{version}"},
        "nodes": [{"name": "database", "config": CONFIG}],
        "manager": {"config": MANAGER_CONFIG},
    }
    return read_record(host, machine)


def select(servers: t.Iterable[t.Mapping[str, object]], *names: str) -> list[tuple[object, ...]]:
    return [tuple(server[name] for name in names) for server in servers]


@pytest.mark.parametrize(
    ("pid", "mode", "name", "seen"),
    [
        (0, "Disabled", "ES-Database", [(True, False, False)]),
        (7, "Auto", "es-staging-database", [(False, True, True)]),
        (7, "Manual", "other", [(False, True, False)]),
        (0, "Auto", "other", [(False, False, True)]),
        (0, "Manual", "other", []),
    ],
)
def test_a_foreign_service_counts_if_it_runs_or_will_at_the_next_boot(
    pid: int, mode: str, name: str, seen: list[object]
) -> None:
    record = read(MemoryHost(), foreign.Service(pid, mode, name, NODE))
    assert select(record["nodes"], "is_ours", "running", "starts_at_boot") == seen


def test_a_service_of_another_program_is_no_server() -> None:
    other = OWN._replace(line="c:\\agent.exe --config=c:\\a.yaml")
    unaskable = OWN._replace(name='a"\x01b', line="c:\\nssm.exe")
    assert read(MemoryHost(), other, unaskable, processes=["9 1 c:\\agent.exe"]) == {"nodes": [], "managers": []}


@pytest.mark.parametrize(
    ("services", "names"),
    [
        ([OWN], ["es-database"]),
        ([OWN._replace(name="other")], ["other", ""]),
        ([OWN._replace(name="es-second", line=f"{PROGRAM} --config=c:\\second.yaml")], ["es-second", ""]),
    ],
)
def test_a_planned_file_counts_as_a_node_until_it_has_its_own_service(
    services: list[foreign.Service], names: list[str]
) -> None:
    assert [node["service"] for node in read(MemoryHost(FILE), *services)["nodes"]] == names


def test_files_without_services_are_stopped_servers_of_an_unknown_version() -> None:
    record = read(MemoryHost(WATCHED))
    assert select(record["nodes"], "db", "running", "version") == [("d:\\db", False, None)]
    assert select(record["managers"], "role", "running") == [("manager", False)]


@pytest.mark.parametrize("name", ["es", "es-staging"])
def test_the_nodes_of_a_manager_belong_to_its_cluster(name: str) -> None:
    record = read(MemoryHost(WATCHED), foreign.Service(7, "Auto", name, MANAGER))
    servers = [server for server in (*record["managers"], *record["nodes"]) if server["service"]]
    assert select(servers, "name", "is_ours", "db") == [
        ("manager", name == "es", ""),
        ("database", name == "es", "d:\\watched"),
    ]


@pytest.mark.parametrize("files", [{}, {MANAGER_CONFIG: b"IntIp: 10.0.0.1"}, {MANAGER_CONFIG: WATCHED[MANAGER_CONFIG]}])
def test_a_manager_without_a_list_of_nodes_is_recorded_alone(files: dict[str, bytes]) -> None:
    record = read(MemoryHost(files), foreign.Service(7, "Auto", "es", MANAGER), OWN._replace(line=MANAGER_PROGRAM))
    assert (select(record["managers"], "service"), record["nodes"]) == ([("es",)], [])


@pytest.mark.parametrize(
    ("service", "process", "seen"),
    [
        (OWN, f"7 1 {PROGRAM}", [(True, True)]),
        (OWN, f"8 7 {PROGRAM}", [(True, True)]),
        (OWN._replace(pid=0), f"8 0 {NODE.upper()}", [(True, True)]),
        (OWN._replace(pid=0), f"8 1 {PROGRAM} --config=c:\\b.yaml", [(True, False), (False, True)]),
        (OWN._replace(pid=0, line=PROGRAM), f"8 1 {PROGRAM}", [(False, False), (False, True)]),
    ],
    ids=["the service", "its child", "an orphan", "another file", "no files"],
)
def test_each_running_node_is_recorded_once(service: foreign.Service, process: str, seen: list[object]) -> None:
    assert select(read(MemoryHost(), service, processes=[process])["nodes"], "is_ours", "running") == seen


@pytest.mark.parametrize(("line", "log"), [(NODE, ""), ("c:\\nssm.exe", "d:\\nssm")])
def test_directories_come_from_the_variables_that_the_node_gets(line: str, log: str) -> None:
    host = MemoryHost(FILE)
    host.registry = {
        foreign.MACHINE_VARIABLES: {"EVENTSTORE_DB": "d:\\machine", "Path": "c:\\"},
        f"{nssm.SERVICES}\\es-database": {"Environment": "EVENTSTORE_INDEX=d:\\service"},
        f"{nssm.SERVICES}\\es-database\\Parameters": {
            "Application": PROGRAM,
            "AppParameters": f"--config={CONFIG}",
            "AppEnvironmentExtra": "EVENTSTORE_LOG=d:\\nssm",
        },
    }
    nodes = read(host, OWN._replace(line=line))["nodes"]
    assert select(nodes, "db", "index", "log", "version") == [("d:\\machine", "d:\\service", log, "5.0.11")]


ARCHIVE = b'{"KurrentDB": {"Archive": {"Enabled": true}}}'


@pytest.mark.parametrize(
    ("installed", "files", "archive"),
    [
        ("26.1.0", {CONFIG: b"Archive:\n  Enabled: true"}, True),
        ("26.1.0", {**FILE, "c:\\26.1.0\\config\\a.JSON": ARCHIVE}, True),
        ("26.1.0", {**FILE, "c:\\26.1.0\\config\\a.bak": ARCHIVE, "c:\\26.1.0\\config\\b.json": b""}, False),
        ("26.1.0", {CONFIG: b"Db: a\nEndless: &a\n  Section: *a"}, None),
        ("26.1.0", {}, None),
        ("5.0.11", {CONFIG: b"Db: d:\\db\nArchive:\n  Enabled: true"}, False),
        ("", {**FILE, "c:\\26.1.1\\config\\a.json": ARCHIVE}, True),
    ],
)
def test_an_archive_is_found_where_the_installed_version_reads_it(
    installed: str, files: dict[str, bytes], archive: bool | None
) -> None:
    services = [OWN._replace(line=NODE.replace("5.0.11", installed))] if installed else []
    (node,) = read(MemoryHost(files), *services, version="26.1.1")["nodes"]
    assert node["archive"] is archive


def test_a_server_with_a_service_and_a_file_is_listed_once() -> None:
    record = read(MemoryHost(WATCHED), foreign.Service(7, "Auto", "es", MANAGER))
    assert (len(record["managers"]), len(record["nodes"])) == (1, 1)
