# SPDX-License-Identifier: GPL-3.0-or-later
"""What preflight refuses before anything is stopped or overwritten, and what it reports of the data."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, TopologyError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import preflight
from tests.doubles.database import Database

MIB = 2**20
STRANGER = {"user": "es-absent"}
PRETENDED = {
    preflight.peers: (
        "resolve_peer_names",
        "check_listening",
        "check_cluster_dns",
        "check_peer_names",
        "find_unreachable_peers",
    ),
    preflight.planned: ("find_other_clusters", "find_service_conflicts", "find_foreign_services"),
    preflight.execution: ("check_mount", "check_program", "check_selinux", "check_fapolicyd"),
    preflight.certificate_files: ("check_certificate_files", "list_ca_files"),
    preflight.last_version: ("read_last_versions",),
    preflight.start_failures: ("read_reasons",),
    preflight.procfs: ("all_pids",),
}


class Host:
    """A host with the software and one planned node. The checks of the network and of other services find nothing."""

    def __init__(self, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.root, self.patch = root, monkeypatch.setattr
        for module, names in PRETENDED.items():
            for name in names:
                self.pretend(module, name, {})
        self.pretend(preflight, "read_record", {"nodes": [], "managers": []})
        self.pretend(preflight.shutil, "disk_usage", SimpleNamespace(free=9000 * MIB))
        self.pretend(os, "geteuid", 0)
        self.write("5.0.11/node").chmod(0o755)
        self.db = db = str(root / "db")
        self.node: t.Any = {"name": "a", "service": "es-a", "config": f"{root}/a.yaml", "options": {"Db": db}}
        self.node |= {"environment": {}, "log": f"{root}/log", "data": [db], "directories": [db]}
        self.software = {
            "root": str(root),
            "home": f"{root}/5.0.11",
            "executable": "node",
            "archive": "",
            "package": "",
        }
        self.plan: t.Any = dict.fromkeys(preflight.InspectedMachine.__required_keys__)
        self.plan |= {"platform": "linux", "provider": "auto", "nodes": [self.node], "software": self.software}
        self.plan |= {"config_dir": str(root), "run_dir": str(root), "directories": [db], "notes": []}

    def pretend(self, module: object, name: str, result: object) -> None:
        self.patch(module, name, lambda *_given, **_named: result)

    def write(self, name: str, text: str = "") -> Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def look(self, **changed: t.Any) -> dict[str, t.Any]:
        return preflight.inspect({**self.plan, **changed})

    def codes(self, **changed: t.Any) -> list[str]:
        return [problem["code"] for problem in self.look(**changed)["problems"]]


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


def test_a_new_host_has_no_problem_and_no_data(host: Host) -> None:
    look = host.look()
    assert look["problems"] == look["notes"] == look["staged_files"] == []
    assert look["nodes"] == [{"name": "a", "running": False, "cluster_size": None, "insecure": None, "has_data": False}]


def test_a_plan_for_windows_is_refused(host: Host) -> None:
    with pytest.raises(TopologyError, match="not Windows"):
        host.look(platform="windows")


def test_an_emptied_directory_is_refused_until_its_data_are_given_up(host: Host) -> None:
    host.write("a.yaml.data", f"{host.db}\n")
    assert (host.codes(), host.codes(start_empty=True)) == (["data-missing"], [])
    assert host.look()["nodes"][0]["is_data_missing"]


def test_data_and_index_are_not_left_in_the_directories_of_the_deployed_file(host: Host) -> None:
    host.write("a.yaml", f"Db: {host.root}/old\n")
    Database(host.root / "old").write(500)
    assert host.codes() == ["data-left-behind"]
    (host.root / "old").rename(host.db)
    host.write("old/index/indexmap", "1")
    assert host.codes() == ["index-left-behind"]


def test_the_log_counts_where_it_is_until_it_has_moved_or_is_given_up(host: Host) -> None:
    Database(host.root / "old").write(500)
    host.write("a.yaml.data", f"{host.root}/old\n")
    host.pretend(preflight.verification, "describe", {"verification": {"faults": {}}})
    (node,) = host.look()["nodes"]
    assert node["log_end"] == int.from_bytes((host.root / "old/writer.chk").read_bytes()[:8], "little")
    assert ("verification" in node, "is_data_missing" in node) == (True, False)
    assert "database" not in host.look(start_empty=True)["nodes"][0]
    (host.root / "old").rename(host.db)
    assert host.look()["nodes"][0]["log_end"] == node["log_end"]


def test_an_index_among_other_files_is_refused_unless_the_node_writes_none(host: Host) -> None:
    host.node["options"]["Index"] = str(host.root)
    assert host.codes() == ["unsafe-index"]
    host.node["options"]["MemDb"] = True
    assert host.codes() == []


def test_a_running_node_has_the_size_of_its_process_and_the_data_in_its_memory(host: Host) -> None:
    host.write("a.yaml", "ClusterSize: 7\n")
    host.node["options"]["MemDb"] = True
    host.pretend(preflight.data, "read_place", None)
    host.pretend(preflight.process_tree, "find_with_config", [10, 11, 12])
    host.patch(preflight.process_tree, "read_cluster_size", {10: 3, 11: 5}.get)
    (node,) = host.look()["nodes"]
    assert (node["cluster_size"], node["has_data"]) == (5, True)


@pytest.mark.parametrize(("is_ours", "running", "count"), [(True, True, 1), (True, False, 0), (False, True, 0)])
def test_an_own_running_node_may_have_the_only_copy_of_a_deleted_log(
    host: Host, is_ours: bool, running: bool, count: int
) -> None:
    node = {**host.node, "is_ours": is_ours, "running": running, "starts_at_boot": True, "db": "", "version": None}
    host.pretend(preflight, "read_record", {"nodes": [node], "managers": []})
    host.pretend(preflight.lost_log, "check_node", [Problem("log-deleted", "", "")])
    assert host.codes() == ["log-deleted"] * count


def test_an_interrupted_upgrade_needs_to_know_the_last_version(host: Host) -> None:
    host.pretend(preflight.last_version, "list_staged_files", ["a.yaml.5.0.11"])
    assert host.codes() == ["other-version"]
    host.pretend(preflight.last_version, "read_last_versions", {"es-a": "5.0.11"})
    assert host.codes() == []


def test_a_damaged_file_is_not_overwritten_but_an_empty_one_is(host: Host) -> None:
    host.write("a.yaml", "{")
    assert host.codes(start_empty=True) == ["file-damaged"]
    host.write("a.yaml")
    staged = host.write(f"a.yaml{preflight.in_use.STAGED_SUFFIX}")
    look = host.look(start_empty=True)
    assert (look["problems"], look["staged_files"]) == ([], [str(staged)])


def test_the_files_of_a_manager_are_checked_too(host: Host) -> None:
    host.write("es-a/state")
    manager = {**host.node, "watchdog": {"path": str(host.root)}}
    assert host.codes(manager=manager, **STRANGER) == ["foreign-data", "file-unreadable"]


@pytest.mark.parametrize(("free", "full", "notes"), [(255, 1, 1), (300, 0, 1), (600, 0, 0)])
def test_a_node_whose_next_chunk_does_not_fit_is_marked_as_unsafe_to_restart(
    host: Host, free: int, full: int, notes: int
) -> None:
    Database(Path(host.db)).write(500)
    host.pretend(preflight.shutil, "disk_usage", SimpleNamespace(free=free * MIB))
    look = host.look()
    assert (look["problems"], len(look["full_disks"]), len(look["notes"])) == ([], full, notes)
    assert len(list(preflight.find_full_disks([host.node]))) == full


def test_a_new_node_needs_room_for_a_chunk_and_for_missing_software(host: Host) -> None:
    host.pretend(preflight.shutil, "disk_usage", SimpleNamespace(free=preflight.space.CHUNK_BYTES))
    look = host.look()
    assert look["problems"] == look["notes"] == []
    host.software |= {"executable": "absent", "archive": "a.tar.gz"}
    assert host.codes() == ["disk-full"]


@pytest.mark.parametrize(
    ("executable", "package", "tool", "codes"),
    [
        (".", "", "", ["no-software"]),
        ("text", "es", "", ["no-repositories"]),
        ("text", "es", "dnf", []),
        ("node", "es", "", []),
    ],
)
def test_missing_software_needs_a_source(
    host: Host, executable: str, package: str, tool: str, codes: list[str]
) -> None:
    host.write("5.0.11/text")
    host.software |= {"executable": executable, "package": package}
    host.pretend(preflight.vendor, "program", tool)
    assert host.codes() == codes


def test_a_leaving_host_needs_neither_a_working_program_nor_an_account(host: Host) -> None:
    host.pretend(preflight.execution, "check_program", [Problem("no-start", "", "")])
    assert host.codes() == ["no-start"]
    look = host.look(nodes=[], **STRANGER)
    assert (look["problems"], look["absent_user"], look["absent_home"]) == ([], None, None)


@pytest.mark.parametrize(("skew", "codes"), [(60, []), (-61, ["clock-skew"])])
def test_a_clock_that_the_gossip_would_reject_is_refused(host: Host, skew: int, codes: list[str]) -> None:
    host.patch(preflight, "time", SimpleNamespace(time=lambda: 1000 + skew))
    assert [problem["code"] for problem in preflight.inspect(host.plan, controller_time=1000)["problems"]] == codes


def test_the_provider_has_to_be_able_to_start_the_node(host: Host) -> None:
    host.patch(preflight.systemd, "BOOTED", host.root / "booted")
    assert host.codes(provider="systemd") == ["no-systemd"]
    host.software |= {"executable": "it's", "archive": "a.tar.gz"}
    assert host.codes(provider="windows") == ["not-windows"]
    (host.root / "booted").mkdir()
    assert host.codes(provider="systemd") == ["path-misread"]
    manager = {**host.node, "watchdog": {"path": host.db}}
    assert host.codes(provider="systemd", manager=manager, run_dir="/run/eventstore") == []


def test_a_directory_that_cannot_be_used_as_planned_is_refused(host: Host) -> None:
    assert host.codes(directories=[f"{host.root}/$PATH", str(host.write("file"))]) == [
        "path-misread",
        "not-a-directory",
    ]
    host.patch(os, "access", lambda _path, mode: not mode & os.W_OK)
    assert set(host.codes()) == {"not-writable"}
    host.pretend(os, "statvfs", SimpleNamespace(f_flag=os.ST_RDONLY))
    assert set(host.codes()) == {"read-only"}


@pytest.mark.parametrize(
    ("user", "group", "uid", "codes"),
    [
        (None, None, None, []),
        ("es", "root", 7, []),
        ("es", None, 8, ["not-root"]),
        ("es", "es-absent", 7, ["no-account"]),
        ("es", "root", None, ["no-account"]),
    ],
)
def test_without_root_only_the_own_account_can_run_nodes(
    host: Host, user: t.Any, group: t.Any, uid: t.Any, codes: list[str]
) -> None:
    host.pretend(os, "geteuid", 7)
    host.pretend(preflight.accounts, "get_own_account", SimpleNamespace(pw_name="ann"))
    host.pretend(preflight.dotnet, "find_service_account", uid and SimpleNamespace(pw_uid=uid))
    assert host.codes(user=user, group=group) == codes


def test_an_absent_account_gets_a_group_and_a_home(host: Host) -> None:
    look = host.look(**STRANGER)
    assert (look["absent_user"], look["absent_group"], bool(look["absent_home"])) == ("es-absent", "es-absent", True)


@pytest.mark.parametrize(
    ("name", "is_data", "owns_directory", "count"),
    [
        ("chaser.chk", True, True, 1),
        ("index", True, True, 1),
        ("notes.txt", True, True, 0),
        ("notes.txt", False, True, 1),
        ("notes.txt", True, False, 1),
        ("lost+found", True, False, 0),
        ("planned", True, False, 0),
    ],
)
def test_files_that_the_node_could_not_write_are_refused(
    host: Host, name: str, is_data: bool, owns_directory: bool, count: int
) -> None:
    path, lstat, uid = str(host.write(f"db/{name}")), os.lstat, os.getuid() + (not owns_directory)
    host.write("db/epoch.chk")
    host.node["data"] *= is_data
    host.pretend(preflight.dotnet, "find_service_account", SimpleNamespace(pw_uid=uid))

    def change_owner(given: str, **named: t.Any) -> os.stat_result:
        found = lstat(given, **named)
        return os.stat_result((*found[:4], uid + (given == path), *found[5:]))

    host.patch(os, "lstat", change_owner)
    problems = host.look(user="es", directories=[f"{host.db}/planned"], start_empty=True)["problems"]
    hints = [problem["hint"] for problem in problems if problem["code"] == "foreign-data"]
    assert [f"chown es: {path}" in hint for hint in hints] == [True] * count


@pytest.mark.parametrize(("group", "gid"), [(None, "es-absent"), ("staff", "staff")])
def test_the_advice_creates_an_absent_account_and_gives_it_the_directory(
    host: Host, group: str | None, gid: str
) -> None:
    host.write("db/chaser.chk")
    (problem,) = host.look(group=group, **STRANGER)["problems"]
    assert f"useradd --system --gid {gid} " in problem["hint"]
    assert f"chown -R es-absent: {host.db}`" in problem["hint"]


def test_the_advice_gives_all_foreign_files_to_an_existing_account(host: Host) -> None:
    host.write("db/chaser.chk")
    host.write("db/epoch.chk")
    host.pretend(preflight.dotnet, "find_service_account", SimpleNamespace(pw_uid=os.getuid() + 1))
    (problem,) = host.look(user="es")["problems"]
    assert ("chown -R es:" in problem["hint"], "useradd" in problem["hint"]) == (True, False)


def test_a_stopped_node_says_why_and_a_readable_key_is_warned_of(host: Host) -> None:
    host.patch(preflight.start_failures, "read_reasons", lambda _machine, names: dict.fromkeys(names, "killed"))
    host.write("key").chmod(0o644)
    host.node["options"]["CertificatePrivateKeyFile"] = f"{host.root}/key"
    look = host.look()
    assert (look["nodes"][0]["reason"], "chmod o-r" in look["notes"][0]) == ("killed", True)
    host.pretend(preflight.process_tree, "find_with_config", [2**30])
    assert "reason" not in host.look()["nodes"][0]


def test_an_empty_log_has_no_verification(host: Host) -> None:
    Database(Path(host.db)).write(500)
    Path(host.db, "writer.chk").write_bytes(bytes(8))
    host.pretend(preflight.verification, "describe", {"verification": {}})
    (node,) = host.look()["nodes"]
    assert (node["has_data"], "verification" in node) == (False, False)


def test_a_taken_port_alone_is_not_another_node(host: Host) -> None:
    host.pretend(preflight.peers, "check_listening", [Problem("port-taken", "", "")])
    host.pretend(preflight.peers, "has_other_node", False)
    assert not host.look()["has_other_node"]


def test_a_host_without_nodes_is_not_taken_for_a_running_one(host: Host) -> None:
    host.patch(preflight.peers, "find_unreachable_peers", lambda *_given, runs: [runs])
    assert host.look(nodes=[])["unreached_peers"] == [False]


def test_the_files_of_both_the_log_and_the_index_are_the_nodes() -> None:
    assert list(filter(preflight._is_the_nodes, ("writer.chk", "indexmap", "notes.txt"))) == ["writer.chk", "indexmap"]


ICU = ("libicuuc.so.76", "libicui18n.so.76", "libicudata.so.76")


@pytest.fixture
def without_icu(host: Host) -> Host:
    """Return a host for 26.0.4 whose cache of libraries still lists an ICU that was deleted."""
    host.software.update(home=f"{host.root}/26.0.4", archive=True)
    host.patch(preflight.dotnet, "LIBRARY_DIRECTORIES", (f"{host.root}/lib",))
    cache = "".join(f"\t{name} (libc6,x86-64) => {host.root}/cached/{name}\n" for name in ICU)
    host.pretend(preflight.dotnet.programs, "said", cache)
    return host


@pytest.mark.parametrize("manager", ["apt-get", "dnf"])
def test_a_host_without_icu_is_refused_with_the_command_for_its_packages(without_icu: Host, manager: str) -> None:
    without_icu.pretend(preflight.vendor, "program", manager)
    (problem,) = without_icu.look()["problems"]
    assert problem["code"] == "no-runtime"
    assert f"{manager} install -y" in problem["remedies"][0]["commands"][0]["shell"]


@pytest.mark.parametrize("directory", ["cached", "lib", "26.0.4", "own"])
def test_all_of_icu_must_be_where_the_loader_looks(without_icu: Host, directory: str) -> None:
    without_icu.node["environment"] = {"LD_LIBRARY_PATH": f"/absent:{without_icu.root}/own"}
    for name in ICU:
        assert without_icu.codes() == ["no-runtime"]
        without_icu.write(f"{directory}/{name}")
    assert without_icu.codes() == []


@pytest.mark.parametrize(("value", "codes"), [("1", []), ("True", []), ("0", ["no-runtime"])])
def test_the_invariant_mode_needs_no_icu(without_icu: Host, value: str, codes: list[str]) -> None:
    without_icu.node["environment"] = {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": value}
    assert without_icu.codes() == codes


def test_one_node_that_needs_icu_is_enough_for_the_refusal(without_icu: Host) -> None:
    nodes = [{"environment": {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1"}}, {"environment": {}}]
    machine: t.Any = {"software": without_icu.software, "nodes": nodes}
    assert [problem.code for problem in preflight.dotnet.check_icu(machine, b"")] == ["no-runtime"]


def test_a_program_that_does_not_use_icu_is_accepted(without_icu: Host) -> None:
    assert without_icu.codes(program_head=b"#!/bin/sh\n".hex()) == ["no-runtime"]
    assert without_icu.codes(program_head=b"#!/usr/bin/python3\n".hex()) == []
    assert without_icu.codes(software={**without_icu.software, "home": f"{without_icu.root}/5.0.11"}) == []
    without_icu.write("26.0.4/a.runtimeconfig.json", '{"configProperties": {"System.Globalization.Invariant": true}}')
    assert without_icu.codes() == []


def test_unknown_libraries_are_not_missing(without_icu: Host) -> None:
    without_icu.pretend(preflight.dotnet.programs, "said", "")
    assert without_icu.codes() == []


def test_only_the_version_that_runs_gets_a_warning_about_icu_instead(without_icu: Host) -> None:
    without_icu.pretend(preflight.last_version, "read_last_versions", {"es-a": "26.0.4"})
    assert without_icu.codes() == ["no-runtime"]
    without_icu.pretend(preflight.process_tree, "find_with_config", [os.getpid()])
    look = without_icu.look()
    assert (look["problems"], "ICU" in look["notes"][0]) == ([], True)
    without_icu.pretend(preflight.last_version, "read_last_versions", {"es-a": "24.10.14"})
    assert "no-runtime" in without_icu.codes()


def test_an_archive_for_another_system_is_refused_before_it_is_sent(host: Host) -> None:
    assert host.codes(program_head="cffaedfe") == []  # it has the software
    host.software |= {"home": f"{host.root}/5.0.12", "archive": "es.tar.gz"}
    assert host.codes(program_head=Path("/bin/true").read_bytes()[:4096].hex()) == []
    assert host.codes(program_head="cffaedfe") == ["archive"]
