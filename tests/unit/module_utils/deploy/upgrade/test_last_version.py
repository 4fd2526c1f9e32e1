# SPDX-License-Identifier: GPL-3.0-or-later
"""What a machine tells of the version that was started on it last, and when preflight refuses another one."""

from __future__ import annotations

import json
import pathlib
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import preflight
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import last_version
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.last_version import _infer_from_software
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import (
    installed_command,
    systemd,
    unit_files,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition

PYTHON = "/opt/python/3.11.2/bin/python3"
MANAGER = [PYTHON, "/opt/eventstore/es-manager.pyz", "--config", "/etc/eventstore/manager.yaml"]


@pytest.mark.parametrize(
    ("command", "version"),
    [
        ([*MANAGER, "--node-executable", "/opt/eventstore/3.4.0/eventstored", "--watchdog-state", "/x"], "3.4.0"),
        (["/opt/eventstore/4.1.1-hotfix1/eventstored", "--config", "/etc/5.0.0/database.yaml"], "4.1.1-hotfix1"),
        (["/srv/5.0.11/bin/eventstored"], "5.0.11"),
        (["/usr/bin/eventstored", "--config", "/opt/eventstore/3.4.0/x"], ""),
        (["/opt/eventstore/current/eventstored"], ""),
        ([*MANAGER, "--node-executable", "/usr/bin/eventstored"], ""),
        ([], ""),
    ],
)
def test_the_version_of_a_command_line(command, version):
    assert installed_command.parse_command_version(command) == version


@pytest.fixture(params=["managers", "nodes"])
def machine(request, tmp_path):
    variables = {
        "eventstore_cluster_mode": request.param,
        "eventstore_version": "4.0.3",
        "eventstore_root": f"{tmp_path}/software",
        "eventstore_config_dir": f"{tmp_path}/config",
        "eventstore_data_dir": f"{tmp_path}/data",
        "eventstore_run_dir": f"{tmp_path}/run",
        "eventstore_service_provider": "process",
    }
    made = plan({f"node{n}": {"eventstore_int_ip": f"127.0.71.{n}", **variables} for n in (1, 2, 3)})
    assert made["problems"] == []
    for name in ("config", "data", "run"):
        (tmp_path / name).mkdir()
    return {**made["hosts"]["node1"], "dns": made["dns"], "provider": "process"}


def service(machine):
    return (machine["manager"] or machine["nodes"][0])["service"]


def command(machine, version):
    program = f"{machine['software']['root']}/{version}/eventstored"
    return [*MANAGER, "--node-executable", program] if machine["manager"] else [program, "--config", "x y"]


def unpack(machine, *versions):
    for version in versions:
        home = pathlib.Path(machine["software"]["root"], version)
        home.mkdir(parents=True)
        (home / "eventstored").write_text("")


def told(machine):
    return [
        problem.text for problem in preflight._check_last_version(machine, last_version.read_last_versions(machine))
    ]


def record(machine, version):
    data = {"pid": 1, "start_time": 1, "boot_id": "of before", "argv": command(machine, version)}
    pathlib.Path(machine["run_dir"], f"{service(machine)}.pid").write_text(json.dumps(data))


def test_a_first_deployment(machine):
    assert last_version.read_last_versions(machine) == {}
    unpack(machine, "3.4.0")  # of another cluster
    assert told(machine) == []


def test_the_pid_file_of_a_process_that_ended(machine):
    record(machine, "3.4.0")
    assert told(machine) == [f"{service(machine)} last ran 3.4.0, but eventstore_version is 4.0.3"]
    record(machine, "4.0.3")
    assert told(machine) == []


@pytest.mark.parametrize("machine", ["nodes"], indirect=True)
def test_a_node_that_a_manager_ran_before(machine):
    data = {"pid": 1, "start_time": 1, "boot_id": "of before"}
    manager = pathlib.Path(machine["run_dir"], "es-cluster1.pid")
    manager.write_text(json.dumps({**data, "argv": [*MANAGER, "--node-executable", "/opt/x/3.4.0/eventstored"]}))
    assert last_version.read_last_versions(machine) == {"es-cluster1-database": "3.4.0"}
    record(machine, "4.0.3")  # the node's own service is the later one
    assert last_version.read_last_versions(machine) == {"es-cluster1-database": "4.0.3"}


@pytest.mark.parametrize("of_package", [False, True])
def test_the_unit_of_systemd(machine, of_package, tmp_path, monkeypatch):
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    definition = Definition(service(machine), "manager", tuple(command(machine, "3.4.0")))
    path = tmp_path / f"{definition.name}.service"
    if of_package:
        path.write_text("[Service]\nExecStart=/usr/4.0.3/eventstored\n")
        path = tmp_path / f"{definition.name}.service.d" / systemd.DROP_IN
        path.parent.mkdir()
    path.write_text(unit_files.unit(definition, None, is_drop_in=of_package))
    assert systemd.read_installed_command(definition.name) == list(definition.argv)
    assert last_version.read_last_versions({**machine, "provider": "systemd"}) == {definition.name: "3.4.0"}
    path.unlink()
    assert last_version.read_last_versions({**machine, "provider": "systemd"}) == {}


def test_data_without_a_trace_are_of_a_version_that_is_there(machine):
    config = pathlib.Path(machine["nodes"][0]["config"])
    config.touch()
    pathlib.Path(machine["nodes"][0]["options"]["Db"], "writer.chk").write_bytes(bytes(8))
    assert told(machine) == []  # of a machine that was restored, for all that is known
    unpack(machine, "3.4.0", "3.9.4", "not-a-version")
    config.unlink()
    assert told(machine) == []  # removed, and with it the version that had the data
    config.touch()
    assert told(machine) == [f"{service(machine)} last ran 3.9.4, but eventstore_version is 4.0.3"]
    unpack(machine, "4.0.3", "4.1.4")  # it may wait for an upgrade
    assert told(machine) == []


def test_without_a_trace_what_waits_beside_the_files_tells_of_an_upgrade(machine):
    config = pathlib.Path(machine["nodes"][0]["config"])
    beside = config.with_name(f"{config.name}.4.0.3")
    config.write_text("Db: /x\n")
    beside.write_text("Db: /x\n")  # kept for a way back, and brought back
    assert told(machine) == []
    beside.write_text("Db: /y\n")
    assert told(machine) == [f"{beside} belongs to an interrupted upgrade, and the last version is not known"]
    record(machine, "4.0.3")
    assert told(machine) == []


@pytest.mark.parametrize(("marked", "found"), [("4.1.4", {"4.1.4"}), ("4.0.3", set()), ("3.9.4", set())])
def test_after_a_reinstall_the_data_tell_of_a_newer_version(machine, tmp_path, marked, found):
    (tmp_path / "data/log-history").write_text(f"{'0' * 32} original {marked}\n")
    assert set(last_version.read_last_versions(machine).values()) == found


@pytest.mark.parametrize("marked", ["3.9.4", "4.0.3"])
def test_after_a_boot_in_an_unfinished_upgrade_the_data_tell_the_version(machine, tmp_path, marked):
    unpack(machine, "3.9.4", "4.0.3")
    (tmp_path / "config/database.yaml.upgrade").touch()
    (tmp_path / "data/log-history").write_text(f"{'0' * 32} original {marked}\n")
    assert last_version.read_last_versions(machine) == {service(machine): marked}


@pytest.mark.parametrize(("last", "advises_upgrade"), [("4.0.3", True), ("5.0.11", False)])
def test_only_an_older_node_is_sent_to_the_upgrade(last, advises_upgrade):
    (problem,) = last_version.compare_last_versions({"es-cluster1": last}, "4.1.4")
    assert ("rolling_upgrade" in problem.hint) == advises_upgrade


@pytest.mark.parametrize(
    ("last", "planned", "playbooks"),
    [
        ("5.0.11", "20.10.6", ["full_stop_upgrade", None]),
        ("4.0.3", "26.1.0", ["upgrade_plan", None]),
        ("nightly", "26.1.0", ["upgrade_plan", None]),
        ("26.1.0", "nightly", ["upgrade_plan", None]),
        ("26.1.0", "24.10.4", [None]),
    ],
)
def test_the_advised_playbook_fits_the_two_versions(last: str, planned: str, playbooks: list[str | None]) -> None:
    _hint, remedies = last_version.advise_on_other_version(last, planned)
    assert [remedy.commands[0].facts().get("playbook") for remedy in remedies] == playbooks


@pytest.mark.parametrize("machine", ["nodes"], indirect=True)
def test_an_interrupted_full_stop_tells_the_version_before_it(machine: t.Any, tmp_path: pathlib.Path) -> None:
    for text, found in (("3.9.4 to 4.0.3", ["3.9.4"]), ("garbage", [])):
        (tmp_path / "config/database.yaml.4.0.3.full-stop").write_text(text)
        assert list(last_version.read_last_versions(machine).values()) == found
    assert last_version.locate_full_stop_mark({**machine, "nodes": []}).parent == tmp_path / "config"


@pytest.mark.parametrize("machine", ["managers"], indirect=True)
def test_stray_files_and_the_service_of_another_cluster_tell_no_version(machine: t.Any, tmp_path: pathlib.Path) -> None:
    record(machine, "3.4.0")
    machine["manager"]["service"] += "-database"
    (tmp_path / "config/database.yaml.4.0.3").touch()
    assert last_version.list_staged_files(machine) == []
    assert last_version.read_last_versions({**machine, "nodes": [{**machine["nodes"][0], "options": {}}]}) == {}
    (tmp_path / "software").mkdir()
    for name in ("config/database.yaml", "data/writer.chk", "software/3.9.4"):
        (tmp_path / name).touch()
    assert last_version.read_last_versions(machine) == {}


def test_the_data_of_any_node_show_that_the_installed_version_has_run(tmp_path: Path) -> None:
    for name in ("opt/4.1.4", "b"):
        (tmp_path / name).mkdir(parents=True)
    for name in ("node.yaml", "b/writer.chk"):
        (tmp_path / name).touch()
    nodes = [{"config": tmp_path / "node.yaml", "options": {"Db": tmp_path / name}} for name in "abc"]
    assert _infer_from_software({"software": {"home": tmp_path / "opt/5.0.11"}, "nodes": nodes}) == "4.1.4"


def test_the_note_of_the_first_node_counts_for_the_whole_host(machine: t.Any, tmp_path: pathlib.Path) -> None:
    machine["nodes"].append({**machine["nodes"][0], "config": str(tmp_path / "config/second.yaml")})
    (tmp_path / "config/database.yaml.upgrade").touch()
    (tmp_path / "data/log-history").write_text(f"{'0' * 32} original 3.9.4\n")
    assert set(last_version.read_last_versions(machine).values()) == {"3.9.4"}
