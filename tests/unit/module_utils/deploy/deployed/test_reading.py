# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of a machine, from units and files as the collection writes them."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import document
from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import read_home_version
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import peers, preflight
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import changes, reading
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.other_clusters import (
    list_left_over_services,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.reading import read_record
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.services import build_service_entries
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd, unit_files
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import planned
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import servers
from tests.doubles.database import Database
from tests.doubles.steps import make_task


@pytest.fixture(autouse=True)
def _units(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "units/multi-user.target.wants").mkdir(parents=True)
    monkeypatch.setattr(systemd, "UNITS", tmp_path / "units")


def plan_machine(folder: Path, name: str = "orders", **variables: t.Any) -> t.Any:
    given = {
        "version": "26.1.0",
        "cluster_name": name,
        "discovery": "seeds",
        "service_provider": "process",
        **{place: str(folder / name / place) for place in ("config_dir", "data_dir", "run_dir", "root")},
    }
    machines = {
        "es1": {**given, "int_ip": "10.0.0.1", **variables},
        "es2": {**given, "int_ip": "10.0.0.2", "version": variables.get("version", "26.1.0")},
    }
    made = plan({host: {f"eventstore_{key}": value for key, value in own.items()} for host, own in machines.items()})
    return {**made["hosts"]["es1"], "provider": "process", "dns": None}


def deploy(machine: t.Any, *, enabled: bool = True) -> None:
    Path(machine["config_dir"]).mkdir(parents=True, exist_ok=True)
    for server in filter(None, [*machine["nodes"], machine["manager"]]):
        Path(server["config"]).write_text(document.to_text(server["options"]))
    if machine["manager"]:
        lines = [f"# --config {node['config']}\n" for node in machine["nodes"]]
        Path(machine["manager"]["watchdog"]["path"]).write_text("".join(lines))
    for unit in build_service_entries(machine):
        command = unit_files.quote_command([unit["executable"], "--config", unit["config"], *unit["arguments"]])
        lines = f"EnvironmentFile={systemd.UNITS}/{unit['name']}.env\nExecStart={command}\n"
        (systemd.UNITS / f"{unit['name']}.service").write_text(f"{systemd.MARK}[Service]\n{lines}")
        (systemd.UNITS / f"{unit['name']}.env").write_text(unit_files.render_environment(unit["environment"]))
        if enabled:
            (systemd.UNITS / f"multi-user.target.wants/{unit['name']}.service").touch()


def read(machine: t.Any) -> t.Any:
    return read_record(machine, Path(machine["software"]["home"]).name, {})


def test_a_node_is_described_as_it_is_deployed_and_not_as_it_is_planned(tmp_path):
    deploy(plan_machine(tmp_path, version="24.10.14", environment={"EVENTSTORE_INDEX": '/fast/"$a"'}))
    (node,) = read(plan_machine(tmp_path, data_dir="/new", node_port=2213))["nodes"]
    assert (node["version"], node["address"], node["role"]) == ("24.10.14", "10.0.0.1:2113", "voting")
    assert (node["db"], node["index"]) == (f"{tmp_path}/orders/data_dir", '/fast/"$a"')
    assert (node["is_ours"], node["running"], node["starts_at_boot"], node["archive"]) == (True, False, True, False)


@pytest.mark.parametrize("version", ["3.4.0", "26.1.0"])
def test_the_record_has_the_nodes_of_a_leaving_machine_and_of_other_clusters(tmp_path, version):
    deploy(plan_machine(tmp_path, version=version))
    deploy(plan_machine(tmp_path, "orders-staging", version=version), enabled=False)
    record = read(plan_machine(tmp_path, version=version, leaving=True))
    found = [(Path(node["db"]).parent.name, node["is_ours"], node["starts_at_boot"]) for node in record["nodes"]]
    assert found == [("orders", True, True), ("orders-staging", False, False)]
    assert [manager["is_ours"] for manager in record["managers"]] == ([True, False] if version == "3.4.0" else [])
    assert {node["version"] for node in record["nodes"]} == {version}


@pytest.mark.parametrize("version", ["3.4.0", "26.1.0"])
@pytest.mark.parametrize(
    ("enabled", "is_renamed", "is_refused"), [(False, True, False), (True, True, True), (False, False, True)]
)
def test_the_disabled_service_of_a_former_name_is_no_other_cluster(tmp_path, version, enabled, is_renamed, is_refused):
    deploy(plan_machine(tmp_path, version=version), enabled=enabled)
    machine = plan_machine(tmp_path, version=version, service_name="es-shop")
    if is_renamed:
        deploy(machine)
    problems = list(planned.find_other_clusters(machine, list_left_over_services(read(machine))))
    assert [problem.code for problem in problems] == ["other-cluster"] * is_refused
    assert all("`systemctl disable " in problem.hint for problem in problems)


def test_secrets_stay_on_the_machine(tmp_path):
    options = {"CertificatePrivateKeyPassword": "hush-1", "Licensing": {"LicenseKey": "hush-2"}, "StatsPeriodSec": 60}
    machine = plan_machine(
        tmp_path, database_options=options, environment={"KURRENTDB_DEFAULT_ADMIN_PASSWORD": "hush-3"}
    )
    deploy(machine)
    record = read(machine)
    assert record["nodes"][0]["options"]["StatsPeriodSec"] == 60
    assert "hush" not in json.dumps(record)


@pytest.mark.parametrize(
    ("environment", "in_json", "is_on"),
    [
        ({"KURRENTDB_ARCHIVE__ENABLED": "true"}, "{}", True),
        ({}, '{"KurrentDB": {"Archive": {"Enabled": true}}}', True),
        ({}, "{", None),
    ],
)
def test_an_archive_is_found_outside_the_file(tmp_path, environment, in_json, is_on):
    machine = plan_machine(tmp_path)
    machine["nodes"][0]["environment"] = environment
    deploy(machine)
    folder = Path(machine["software"]["home"], "config")
    folder.mkdir(parents=True)
    (folder / "archive.json").write_text(in_json)
    assert read(plan_machine(tmp_path))["nodes"][0]["archive"] is is_on


@pytest.mark.parametrize("text", [None, "", "{", "NodePort: hush\n"])
def test_a_file_that_cannot_be_read_is_unknown(tmp_path, text):
    machine = plan_machine(tmp_path)
    deploy(machine)
    config = Path(machine["nodes"][0]["config"])
    config.unlink()
    if text is not None:
        config.write_text(text)
    (node,) = read(machine)["nodes"]
    assert str(config) in node["unknown"]
    assert "hush" not in node["unknown"]
    assert (node["role"], node["db"], node["options"], node["version"]) == (None, None, None, "26.1.0")


def test_a_plain_process_is_found_by_its_file(tmp_path, monkeypatch):
    machine = plan_machine(tmp_path)
    assert read(machine) == {"nodes": [], "managers": []}
    monkeypatch.setattr(process_tree, "find_with_config", lambda _paths: [2**30])
    monkeypatch.setattr(process_tree, "find_config_file", lambda _pid: machine["nodes"][0]["config"])
    (node,) = read(machine)["nodes"]
    assert (node["running"], node["service"], node["is_ours"]) == (True, "", True)


def inspect_for_status(machine, version):
    made = {"hosts": {"es1": machine}, "provider": "process", "version": version, "cluster_name": "orders"}
    return servers.inspect_nodes(make_task({"preflight_plan": {**made, "cluster": {"endpoints": []}}}))


@pytest.mark.parametrize(("version", "port"), [("3.4.0", "ext_http_port"), ("26.1.0", "node_port")])
@pytest.mark.parametrize("number", [2113, 2213])
def test_status_names_a_node_whose_planned_address_is_pending(tmp_path, version, port, number):
    deploy(plan_machine(tmp_path, version=version))
    machine = plan_machine(tmp_path, version=version, **{port: number})
    texts = [problem["text"].partition(", which")[0] for problem in inspect_for_status(machine, version)["problems"]]
    assert texts == ["database is deployed at 10.0.0.1:2113, and the inventory has 10.0.0.1:2213"] * (number == 2213)


def test_the_notes_of_a_node_count_while_its_configuration_gets_another_directory(tmp_path, monkeypatch):
    monkeypatch.setattr(peers, "find_unreachable_peers", lambda *_given, **_named: [])
    monkeypatch.setattr(peers, "check_listening", lambda _machine: [])
    before = plan_machine(tmp_path)
    deploy(before)
    config = before["nodes"][0]["config"]
    Path(f"{config}.data").write_text(f"{tmp_path}/orders/data_dir\n")
    Path(f"{config}.hold").write_text(json.dumps({"operation": "restore", "owner": "ann", "since": "today"}))
    moving = plan_machine(tmp_path, config_dir=str(tmp_path / "new"))
    look = preflight.inspect(moving)
    assert "data-missing" in [problem["code"] for problem in look["problems"]]
    assert look["nodes"][0]["hold"]["operation"] == "restore"
    assert look["nodes"][0]["has_data"] is None  # it is no new node

    Database(tmp_path / "orders/data_dir").write(500)
    history_marker.record(config, f"{tmp_path}/orders/data_dir", history_marker.make_mark("backup-1", "26.1.0"))
    assert "is_exchanged" not in preflight.inspect(moving)["nodes"][0]
    (tmp_path / "orders/data_dir/log-history").unlink()
    assert preflight.inspect(moving)["nodes"][0]["is_exchanged"]


def test_status_sees_a_hold_while_the_configuration_gets_another_directory(tmp_path):
    before, moving = plan_machine(tmp_path), plan_machine(tmp_path, config_dir=str(tmp_path / "new"))
    deploy(before)
    holds.acquire(before["nodes"][0]["config"], "restore", "ann")
    (node,) = inspect_for_status(moving, read_home_version(moving["software"]))["nodes"]
    assert node["hold"]["operation"] == "restore"


@pytest.fixture
def bare(tmp_path: Path) -> t.Any:
    """A machine with one planned node, which has a file and no service."""
    (tmp_path / "database.yaml").write_text("Db: /data\n")
    node = {"name": "database", "service": "es-database", "config": f"{tmp_path}/database.yaml", "environment": {}}
    machine = {"nodes": [node], "manager": None, "service_name": "es", "provider": "process", "run_dir": str(tmp_path)}
    return {**machine, "software": {"home": f"{tmp_path}/26.1.0"}}


def install(service: str, *command: str) -> None:
    (systemd.UNITS / f"{service}.service").write_text(
        f"{systemd.MARK}[Service]\nExecStart={unit_files.quote_command(command)}\n"
    )


def pretend_process(monkeypatch: pytest.MonkeyPatch, config: str, service: str, **environment: str) -> None:
    monkeypatch.setattr(process_tree, "find_with_config", lambda paths: [2**30] * (config in paths))
    monkeypatch.setattr(process_tree, "find_config_file", lambda _pid: config or None)
    monkeypatch.setattr(reading.foreign_services, "nodes", lambda: [2**30])
    monkeypatch.setattr(reading.procfs, "unit", lambda _pid: f"{service}.service")
    monkeypatch.setattr(reading.procfs, "environment", lambda _pid: environment)


def test_stopped_servers_without_units_have_their_last_version_and_their_planned_environment(
    bare: t.Any, tmp_path: Path
) -> None:
    (tmp_path / "manager.yaml").write_text("Log: /log\n")
    bare["manager"] = {"config": f"{tmp_path}/manager.yaml", "environment": {"EVENTSTORE_LOG": "/manager"}}
    bare["nodes"][0]["environment"] = {"EVENTSTORE_LOG": "/node"}
    record = read_record(bare, "5.0.11", {"es": "4.1.4"})
    assert [(node["version"], node["log"], node["archive"]) for node in record["nodes"]] == [("4.1.4", "/node", False)]
    assert [manager["log"] for manager in record["managers"]] == ["/manager"]


def test_the_node_of_another_cluster_is_found_by_its_pid_file(bare: t.Any, tmp_path: Path) -> None:
    argv = ["/bin/node", "--config", f"{tmp_path}/bills.yaml"]
    (tmp_path / "bills.pid").write_text(json.dumps({"pid": 2**30, "start_time": 0, "boot_id": "", "argv": argv}))
    (tmp_path / "damaged.pid").touch()
    (systemd.UNITS / "multi-user.target.wants/bills.service").touch()
    other, _own = read_record(bare, "5.0.11", {"es": "4.1.4"})["nodes"]
    assert (other["service"], other["is_ours"], other["version"], other["starts_at_boot"]) == (
        "bills",
        False,
        None,
        False,
    )


def test_timers_and_the_exporter_are_no_nodes(bare: t.Any) -> None:
    install("es-backup", "/bin/job")
    install("es-exporter", "/bin/python3", "/opt/es.pyz", "--config", "/absent.json")
    (systemd.UNITS / "es-backup.timer").touch()
    record = read(bare)
    assert ([node["name"] for node in record["nodes"]], record["timers"]) == (["database"], ["es-backup.timer"])


def test_of_two_services_with_one_file_only_that_of_the_process_runs(
    bare: t.Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    config, bare["provider"] = bare["nodes"][0]["config"], "systemd"
    for service in ("es-database", "former"):
        install(service, "/opt/26.1.0/node", "--config", config)
    pretend_process(monkeypatch, config, "es-database", KURRENTDB_ARCHIVE__ENABLED="true")
    assert [(node["running"], node["archive"]) for node in read(bare)["nodes"]] == [(True, True), (False, False)]


def test_a_plain_process_runs_in_whichever_service_it_was_started(bare: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    install("es-backup", "/bin/job")
    pretend_process(monkeypatch, bare["nodes"][0]["config"], "es-backup")
    assert read(bare)["nodes"][0]["running"]


@pytest.mark.parametrize("has_file", [True, False])
def test_a_node_that_others_have_started_is_recorded(
    bare: t.Any, monkeypatch: pytest.MonkeyPatch, has_file: bool
) -> None:
    pretend_process(monkeypatch, bare["nodes"].pop()["config"] * has_file, "vendor")
    assert read(bare)["nodes"] == []  # without systemd, it may be of another machine on this computer
    (node,) = read({**bare, "provider": "systemd"})["nodes"]
    assert (node["service"], node["is_ours"], node["running"], node["db"] == "/data") == (
        "vendor",
        False,
        True,
        has_file,
    )


def test_the_archive_is_looked_up_in_the_software_that_the_node_runs(bare: t.Any, tmp_path: Path) -> None:
    (tmp_path / "26.1.0/config").mkdir(parents=True)
    (tmp_path / "26.1.0/config/archive.json").write_text('{"KurrentDB": {"Archive": {"Enabled": true}}}')
    assert read(bare)["nodes"][0]["archive"] is True
    install("es-database", f"{tmp_path}/26.0.1/node", "--config", bare["nodes"][0]["config"])
    assert read(bare)["nodes"][0]["archive"] is False


def test_the_latest_fence_of_the_own_directories_counts(
    bare: t.Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    install("es-old", "/bin/node", "--config", f"{tmp_path}/old/old.yaml")
    install("bills", "/bin/node", "--config", f"{tmp_path}/bills/bills.yaml")
    (tmp_path / "database.yaml").write_text("CertificateFile: /node.crt\n")
    fences = {f"{tmp_path}/old": {"number": 2}, f"{tmp_path}/bills": {"number": 9}}
    monkeypatch.setattr(reading, "read_fence", fences.get)
    monkeypatch.setattr(reading, "read_common_name", {"/node.crt": "orders-2"}.get)
    assert read(bare)["fence"] == {"number": 2}
    fences[str(tmp_path)] = {"number": 1}
    record = read(bare)
    assert (record["fence"], record["common_name"]) == ({"number": 2}, "orders-2")


@pytest.mark.parametrize("text", ["{", "Log: /log\n"])
def test_a_planned_node_is_found_although_its_manager_names_no_list(bare: t.Any, tmp_path: Path, text: str) -> None:
    (tmp_path / "manager.yaml").write_text(text)
    install("es", "/bin/manager", "--config", f"{tmp_path}/manager.yaml", reading.NODE_EXECUTABLE, "/opt/5.0.11/node")
    assert [node["db"] for node in read_record(bare, "5.0.11", {})["nodes"]] == ["/data"]


@pytest.mark.parametrize("entries", [None, "# --db /other\n"])
def test_a_list_without_files_adds_no_node(bare: t.Any, tmp_path: Path, entries: str | None) -> None:
    (tmp_path / "manager.yaml").write_text(f"WatchdogConfig: {tmp_path}/list\n")
    if entries:
        (tmp_path / "list").write_text(entries)
    install("es", "/bin/manager", "--config", f"{tmp_path}/manager.yaml", reading.NODE_EXECUTABLE, "/opt/5.0.11/node")
    assert [node["db"] for node in read_record(bare, "5.0.11", {})["nodes"]] == ["/data"]


def test_a_node_of_a_version_without_archives_has_none_whatever_is_planned(bare: t.Any) -> None:
    Path(bare["nodes"][0]["config"]).write_text("Archive:\n  Enabled: true\n")
    assert read_record(bare, "26.1.0", {"es": "22.10.5"})["nodes"][0]["archive"] is False


def test_the_account_of_the_unit_is_recorded_if_the_plan_has_another(bare: t.Any) -> None:
    install("es-database", "/bin/node", "--config", bare["nodes"][0]["config"])
    unit = systemd.UNITS / "es-database.service"
    unit.write_text(unit.read_text() + "User=eventstore\n")
    assert "account" not in read({**bare, "user": "eventstore", "group": None})
    assert read({**bare, "user": "orders", "group": "orders"})["account"] == {"owner": "eventstore", "group": None}


@pytest.mark.parametrize(("value", "size"), [("5", 5), ("five", 2)])
def test_a_drop_in_counts_and_is_no_pending_change(tmp_path, value, size):
    machine = plan_machine(tmp_path)
    deploy(machine)
    folder = systemd.UNITS / f"{machine['nodes'][0]['service']}.service.d"
    folder.mkdir()
    (folder / "a.conf").write_text(f"[Service]\nEnvironment=KURRENTDB_CLUSTER_SIZE={value} KURRENTDB_LOG=/logs\n")
    record = read(machine)
    assert record["nodes"][0]["options"]["ClusterSize"] == size
    assert list(changes.compare_machine("es1", machine, record, "26.1.0")) == []
    assert changes.list_undeployed_options(machine, record, "26.1.0") == []
    (change,) = changes.compare_machine("es1", plan_machine(tmp_path, data_dir="/new"), record, "26.1.0")
    assert change.option == "Db"
