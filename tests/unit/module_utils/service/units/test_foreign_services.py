# SPDX-License-Identifier: GPL-3.0-or-later
"""What a stopped service of the vendor's package has to do with a planned node. Running ones: molecule/take-over."""

from __future__ import annotations

import contextlib
import json
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import whatif
from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import MachinePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import find_servers
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import readiness, server_start
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import foreign_services, planned

UNIT = """[Service]
ExecStart=/bin/bash -c 'echo $$$ > /run/eventstore/eventstore.pid; exec /usr/bin/eventstored'
"""


class Package:
    """The files of a package of 24.10 below a directory, and what systemd says of its unit."""

    def __init__(self, path: Path) -> None:
        self.path, self.state = path, {"LoadState": "loaded", "UnitFileState": "disabled"}
        self.config, self.fragment = path / "eventstore.conf", path / "eventstore.service"
        self.config.write_text(f"Db: {path}/old\n")
        self.fragment.write_text(UNIT)
        for name in ("old", "units"):
            (path / name).mkdir()
        (path / "old/writer.chk").write_bytes((4096).to_bytes(8, "little"))

    def show(self, unit: str, *names: str) -> dict[str, str]:
        if unit != "eventstore.service":
            return dict.fromkeys(names, "")
        known = {"FragmentPath": str(self.fragment), **self.state}
        return {name: known.get(name, "") for name in names}

    def machine(self, **variables: t.Any) -> MachinePlan:
        given = {
            "eventstore_version": "24.10.14",
            "eventstore_tls": "insecure",
            "eventstore_int_ip": "192.168.1.11",
            "eventstore_discovery": "seeds",
            "eventstore_data_dir": f"{self.path}/new",
            "eventstore_config_dir": str(self.path),
            **variables,
        }
        return plan({"n1": given})["hosts"]["n1"]

    def codes(self, **variables: t.Any) -> list[str]:
        return [problem.code for problem in planned.find_service_conflicts(self.machine(**variables))]


@pytest.fixture
def package(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Package:
    made = Package(tmp_path)
    monkeypatch.setattr(systemd, "BOOTED", tmp_path)
    monkeypatch.setattr(systemd, "UNITS", tmp_path / "units")
    monkeypatch.setattr(systemd, "show", made.show)
    monkeypatch.setattr(foreign_services, "package_of", lambda _path: "eventstoredb-ee")
    monkeypatch.setattr(foreign_services, "nodes", lambda: iter(()))
    monkeypatch.setattr(server_start, "DEFAULT_FILES", {"eventstored": [str(made.config)], "kurrentd": ["/absent"]})
    return made


@pytest.mark.parametrize(
    "state",
    [{}, {"LoadState": "masked", "UnitFileState": "masked"}, {"LoadState": "not-found", "FragmentPath": ""}],
    ids=["stopped", "masked", "removed"],
)
def test_no_new_database_begins_beside_that_of_a_package(package: Package, state: dict[str, str]) -> None:
    package.state |= state
    (problem,) = planned.find_service_conflicts(package.machine())
    assert problem.code == "packaged-data"
    assert f"has a database in {package.path}/old, and database would begin a new one" in problem.text
    assert "playbook eventstore.cluster.take_over" in problem.hint


def test_a_stopped_node_without_db_has_the_directory_of_its_own_series(package: Package) -> None:
    """Options of 20.6 and later are in KurrentDB, too, whose default is another one."""
    package.config.write_text("NodeIp: 192.168.1.11\nInsecure: true\n")
    found = foreign_services.find("eventstore.service")
    assert found is not None
    assert found.directory == "/var/lib/eventstore"


def test_a_node_with_data_of_its_own_may_start(package: Package) -> None:
    (package.path / "new").mkdir()
    (package.path / "new/writer.chk").write_bytes((4096).to_bytes(8, "little"))
    assert package.codes() == []


def test_a_node_that_was_taken_over_may_start(package: Package) -> None:
    machine = package.machine()
    history_marker.note_directory(machine["nodes"][0]["config"], str(package.path / "new"))
    assert list(planned.find_service_conflicts(machine)) == []


def test_another_node_may_begin_beside_one_that_was_taken_over(package: Package) -> None:
    ports = {"replication_port": 3112, "node_port": 3113}
    nodes = [{"name": "database", "data_dir": f"{package.path}/old"}, {"name": "second", **ports}]
    assert package.codes(eventstore_nodes=nodes) == ["packaged-data"]
    first, second = package.machine(eventstore_nodes=nodes)["nodes"]
    history_marker.note_directory(first["config"], f"{package.path}/old")
    assert package.codes(eventstore_nodes=nodes) == []
    assert foreign_services.find_forgotten_data(planned.locate_data(second)) == []


def test_a_package_without_data_is_in_no_ones_way(package: Package) -> None:
    (package.path / "old/writer.chk").unlink()
    assert package.codes() == []


@pytest.mark.parametrize(("state", "codes"), [("enabled", ["second-service"]), ("disabled", []), ("masked", [])])
def test_a_second_service_for_the_same_data_must_not_start_with_the_machine(
    package: Package, state: str, codes: list[str]
) -> None:
    package.state["UnitFileState"] = state
    assert package.codes(eventstore_data_dir=f"{package.path}/old") == ["packaged-data"] * len(codes)
    history_marker.note_directory(package.machine()["nodes"][0]["config"], f"{package.path}/old")
    assert package.codes(eventstore_data_dir=f"{package.path}/old") == codes


def test_what_a_drop_in_says_besides_is_known(package: Package) -> None:
    folder = package.path / "units/eventstore.service.d"
    folder.mkdir()
    (folder / "override.conf").write_text("[Service]\nEnvironment=EVENTSTORE_DB=/x A=b\nMemoryMax=8G\n# Nice=5\n")
    found = foreign_services.find("eventstore.service")
    assert found is not None
    assert found.directives == ("MemoryMax=8G",)
    assert found.start.command == ["/usr/bin/eventstored"]
    assert found.directory == "/x"


SCRIPT = """#!/bin/sh
# eventstored runs as a service
ulimit -n 32768
exec /usr/bin/eventstored --db {db}
"""


@pytest.mark.parametrize(
    ("start", "script", "is_second"),
    [
        ("/usr/bin/eventstored --db {db}", "", True),
        ("{script}", SCRIPT, True),
        ("{script}", "#!/bin/sh\npkill eventstored\n", False),
        ("/usr/sbin/nginx", "", False),
    ],
    ids=["program", "script", "no start", "other program"],
)
def test_a_unit_made_by_hand_is_a_second_service_too(
    package: Package, monkeypatch: pytest.MonkeyPatch, start: str, script: str, is_second: bool
) -> None:
    db, unit, program = package.path / "new", package.path / "units/orders.service", package.path / "start"
    program.write_text(script.format(db=db))
    unit.write_text(f"[Service]\nExecStart={start.format(db=db, script=program)}\n")
    known = {"LoadState": "loaded", "UnitFileState": "enabled", "FragmentPath": str(unit)}
    monkeypatch.setattr(
        systemd, "show", lambda name, *names: {key: known.get(key, "") if name == unit.name else "" for key in names}
    )
    package.config.unlink()
    history_marker.note_directory(package.machine()["nodes"][0]["config"], str(db))
    found = planned.find_second_services(package.machine()["nodes"])
    assert [problem.code for problem in found] == ["second-service"] * is_second
    assert all(problem.text.startswith("orders.service ") for problem in found)
    assert all(problem.hint.endswith("`systemctl disable orders.service`") for problem in found)


@contextlib.contextmanager
def node_on(db: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[None]:
    """A node of eventstore.service that has this database open."""
    program = db.parent / "eventstored"
    program.write_text(f"opened = open('{db}/writer.chk', 'rb+'); print(flush=True); input()")
    with subprocess.Popen([sys.executable, program], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
        assert node.stdout
        node.stdout.readline()
        monkeypatch.setattr(foreign_services, "nodes", lambda: iter([node.pid]))
        monkeypatch.setattr(procfs, "unit", lambda _pid: "eventstore.service")
        try:
            yield
        finally:
            node.communicate(b"\n")


def test_a_service_for_the_data_of_a_node_that_runs_in_another_one_is_not_to_be_started(
    package: Package, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Next to the package's service, which runs: a unit made by hand, stopped and enabled."""
    db, unit = package.path / "old", package.path / "units/orders.service"
    unit.write_text(f"[Service]\nExecStart=/usr/bin/eventstored --db {db}\n")
    known = {"LoadState": "loaded", "UnitFileState": "enabled"}
    fragments = {unit.name: unit, "eventstore.service": package.fragment}
    monkeypatch.setattr(
        systemd,
        "show",
        lambda name, *names: {
            key: {**known, "FragmentPath": str(fragments[name])}.get(key, "") if name in fragments else ""
            for key in names
        },
    )
    machine = package.machine(eventstore_data_dir=str(db))
    assert {problem.code for problem in planned.find_service_conflicts(machine)} == {"packaged-data"}
    assert len(find_servers.report_stopped_services()) == 2
    with node_on(db, monkeypatch):
        (problem,) = planned.find_service_conflicts(machine)
        assert (problem.code, problem.subject) == ("second-service", "orders.service")
        assert problem.hint.endswith("`systemctl disable orders.service`")
        assert find_servers.report_stopped_services() == []


def test_a_start_is_refused_for_the_reasons_of_preflight_only(
    package: Package, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Files are written between the two. A node that runs keeps its data, and another one may begin beside it."""
    machine = package.machine()
    place = planned.locate_data(machine["nodes"][0])
    assert foreign_services.find_forgotten_data(place) == [*planned.find_service_conflicts(machine)] != []
    with node_on(package.path / "old", monkeypatch):
        assert foreign_services.find_forgotten_data(place) == [*planned.find_service_conflicts(machine)] == []


def test_a_node_of_others_is_described_by_what_it_has_printed(
    package: Package, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its file was changed since, and says what the next start would read."""
    package.config.write_text(f"Db: {package.path}/old\nLog: {package.path}/log\nNodeIp: 10.0.0.9\nInsecure: true\n")
    dump = Path(__file__).parents[2] / "config/whatif/whatif-24.10.4.txt"
    log = package.path / "log/192.168.1.11-2113-cluster-node"
    log.mkdir(parents=True)
    monkeypatch.setattr(
        readiness, "inspect", lambda *_words, **_more: readiness.Readiness(answer={"version": "24.10.4"})
    )
    monkeypatch.setattr(
        find_servers.programs, "said", lambda *_words, **_more: ""
    )  # no journal, and no package manager
    with node_on(package.path / "old", monkeypatch):
        (pid,) = foreign_services.nodes()
        monkeypatch.setattr(procfs, "all_pids", lambda: iter([pid]))
        entry = {"@mt": dump.read_text(), "ProcessId": pid}
        (log / "log20261224.json").write_text(json.dumps(entry) + "\n")
        printed = whatif.read(dump.read_text())
        assert printed is not None
        (found,) = find_servers.list_local_servers(str(printed.value("NodeIp")))
        monkeypatch.setattr(find_servers, "_LOGS", [str(package.path / "log")])
        package.config.write_text("Archive: [\n")  # the node has not printed its sections
        with pytest.raises(ConfigError, match="settings of the running server are unknown"):
            find_servers.list_local_servers(str(printed.value("NodeIp")))
    assert (found["name"], found["kind"]) == ("eventstore", "database")
    assert found["options"]["ClusterSize"] == 3
    assert found["options"]["Db"] == printed.value("Db")


def test_what_a_unit_made_by_hand_says_besides_is_known(package: Package) -> None:
    package.fragment = package.path / "units/eventstore.service"
    package.fragment.write_text(f"{UNIT}User=es\nRestart=always\nNice=-5\nSlice=db.slice\n")
    found = foreign_services.find("eventstore.service")
    assert found is not None
    assert found.directives == ("Nice=-5", "Slice=db.slice")


def test_limits_and_dependencies_are_those_that_systemd_has(package: Package) -> None:
    control = package.path / "system.control/eventstore.service.d/50-MemoryMax.conf"
    of_all = package.path / "units/service.d/all.conf"
    for path, line in ((control, "MemoryMax=6G"), (of_all, "Nice=3")):
        path.parent.mkdir(parents=True)
        path.write_text(f"[Service]\n{line}\n")
    package.fragment.write_text(f"{UNIT}CPUAffinity=0 \\\n 1\nExecStartPre=/usr/bin/unlock --password hunter2\n")
    package.state |= {
        "DropInPaths": f"{control} {of_all}",
        "LimitNOFILE": "64000",
        "Requires": "sysinit.target system.slice pool-mount.service",
        "After": "network-online.target systemd-journald.socket",
    }
    found = foreign_services.find("eventstore.service")
    assert found is not None
    assert [" ".join(line.split()) for line in found.directives] == [
        *("CPUAffinity=0 1", "ExecStartPre=/usr/bin/unlock ...", "MemoryMax=6G"),
        *("LimitNOFILE=64000", "Requires=pool-mount.service"),
    ]


@pytest.mark.parametrize(
    ("lines", "script"),
    [
        ("ExecStart={script}", "#!/bin/sh\ncd /opt/store\nexec ./eventstored --db data\n"),
        ("WorkingDirectory=/opt/store\nExecStart={script}", "#!/bin/sh\nexec ./eventstored --db data\n"),
        ("ExecStart=/bin/sh -c 'cd /opt/store && exec ./eventstored --db data'", ""),
    ],
)
def test_a_relative_program_and_directory_are_where_the_unit_starts_them(
    package: Package, lines: str, script: str
) -> None:
    (package.path / "start").write_text(script)
    package.fragment.write_text(f"[Service]\n{lines.format(script=package.path / 'start')}\n")
    found = foreign_services.find("eventstore.service")
    assert found is not None
    assert (found.program, found.directory) == ("/opt/store/eventstored", "/opt/store/data")


def test_a_stopped_node_has_the_directory_of_its_file_of_variables(package: Package) -> None:
    (package.path / "variables").write_text('# the big disk\nEVENTSTORE_DB="/big"\n')
    package.fragment.write_text(f"{UNIT}EnvironmentFile=-{package.path}/variables\nEnvironment=EVENTSTORE_DB=/x\n")
    found = foreign_services.find("eventstore.service")
    assert found is not None
    assert found.directory == "/big"


def test_a_node_that_does_not_run_is_named(package: Package) -> None:
    assert find_servers.report_stopped_services() == []  # disabled: no one misses it
    package.state["UnitFileState"] = "enabled"
    (said,) = find_servers.report_stopped_services()
    assert said.endswith(f"does not run its node, which has its data in {package.path}/old")
    (package.path / "old/writer.chk").unlink()
    assert find_servers.report_stopped_services() == []


def test_the_package_of_a_file_is_known_on_machines_with_rpm(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """rpm says that a file has no owner on its standard output, too, and ends with 1."""
    folder = tmp_path / "bin"
    folder.mkdir()
    program = folder / "rpm"
    cases = f"*{tmp_path}/owned) printf eventstoredb-ee: ;; *) echo 'file is not owned: x'; exit 1 ;;"
    program.write_text(f'#!/bin/sh\ncase "$*" in {cases} esac\n')
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{folder}:/usr/bin:/bin")
    assert foreign_services.package_of(f"{tmp_path}/owned") == "eventstoredb-ee"
    assert foreign_services.package_of(f"{tmp_path}/other") == ""


def test_a_stopped_service_has_the_file_that_its_variable_names(package: Package) -> None:
    moved = package.config.rename(package.path / "orders.conf")
    package.config.write_text(f"Db: {package.path}/unused\n")
    package.fragment.write_text(f"[Service]\nEnvironment=EVENTSTORE_CONFIG={moved}\nExecStart=/usr/bin/eventstored\n")
    assert package.codes() == ["packaged-data"]
