# SPDX-License-Identifier: GPL-3.0-or-later
"""What a look at a Windows machine finds wrong with it: each wrong answer alone makes its problem, and no other."""

from __future__ import annotations

import functools
import itertools
import ntpath
import types
import typing as t
from unittest.mock import ANY

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.describe import (
    Installed,
    describe_unknown,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import foreign, network, script, urlacl
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.answers import Ran
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import windows_host as host_module
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import firewall, preflight
from tests.unit.plugin_utils.windows.scripted import (
    Scripted,
    Step,
    content,
    kind,
    process,
    ran,
    registry,
    rows,
    said,
    state,
)
from tests.unit.plugin_utils.windows.with_services import Service, ServiceHost

NOW = 1795427490.0  # 2026-11-23T09:51:30
IP = "192.168.1.11"
ROUTES = f"  {IP}  255.255.255.255  On-link  {IP}  281"
HOME = "c:\\EventStore\\3.4.0"
PROGRAM, MANAGER = f"{HOME}\\EventStore.ClusterNode.exe", f"{HOME}\\EventStore.WindowsManager.exe"
CONFIG = {name: f"c:\\EventStore-Config\\{name}" for name in ("database.yaml", "manager.yaml", "watchdog.esconfig")}
ALL_IPS = " ".join(f"192.168.1.{last}" for last in (11, 12, 13))


def planned(**variables: t.Any) -> dict[str, t.Any]:
    """The plan of the first of three machines."""
    group = {
        **{"ansible_connection": "winrm", "eventstore_cluster_dns": "c.local", "eventstore_archive": "es.zip"},
        **variables,
    }
    made = plan(
        {
            f"node{n}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"192.168.1.{10 + n}", **group}
            for n in (1, 2, 3)
        }
    )
    return {**made["hosts"]["node1"], "dns": made["dns"], "provider": made["provider"]}


def free(drive: str, size: int = 10**12) -> Step:
    return said(script.query_free_bytes(drive), f"FREE:{size}")


def listeners(*lines: str, http: str = "") -> list[Step]:
    return [ran(*network.LISTENERS, out="\n".join(lines)), ran(*network.QUEUES, out=http)]


def queue(*urls: str, pid: int) -> str:
    return "\n".join(
        ["Warteschlange:", "    Prozesse:", f"        ID: {pid}, image: <?>", *(f"    {url}" for url in urls)]
    )


def clock(text: str) -> Step:
    return said(script.query_time(), f"TIME:{text}")


def dns(answer: str) -> Step:
    return said(script.resolve_addresses("c.local"), answer)


TEMPORARY, MARK = "d:\\DATALOSS_WARNING_README.txt", f"{CONFIG['database.yaml']}.3.4.0.full-stop"
MARKER = f"{CONFIG['database.yaml']}.first-passwords"
TRUSTED = ("c:\\EventStore", "c:\\EventStore-Config")


def missing(path: str) -> Step:
    return said(script.query_permissions(path), "ERROR:-2146233087|Cannot find path.")


def profiles(enabled: str, local_rules: str = "True") -> Step:
    return rows(script.list_firewall_profiles(), ("Public", enabled, "Block", local_rules))


# A bare machine that can run its part, in the order in which it is asked. The URL list is in a language of its own.
FINE: dict[str, list[Step]] = {
    "program": [kind(PROGRAM, "ABSENT")],
    "service": [state(None, service="es-cluster1")],
    "session": [ran(*network.SESSION, out='"x","S-1-16-12288"')],
    "clock": [clock("2026-11-23T09:51:30")],
    "manager": [],
    "addresses": [ran(*network.ADDRESSES, out=ROUTES)],
    "listeners": listeners(),
    "ports": [rows(script.list_firewall_profiles())],
    "directories": [],
    "space": [free("d"), free("c")],
    "files": [content(path, None) for path in CONFIG.values()],
    "dns": [dns(f"ADDRESSES:{ALL_IPS} fe80::1")],
    "urls": [ran(*urlacl.SHOW, out="")],
    "permissions": [missing(path) for path in TRUSTED],
    "firewall": [],
    "data": [],
    "temporary": [kind(TEMPORARY, "ABSENT")],
    "mark": [kind(MARK, "ABSENT")],
    "marker": [content(MARKER, None)],
}
RUNS = [state("RUNNING", service="es-cluster1"), registry("es-cluster1", ImagePath=f'"{MANAGER}" -x')]
RUNS += [process(812, "es-cluster1")]
INSTALLED = {"program": [kind(PROGRAM, "FILE")], "manager": [kind(MANAGER, "FILE")]}


@pytest.fixture(autouse=True)
def controller(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """The controller's clock, read before and after each start of PowerShell; the starts still to come, in seconds."""
    durations: list[float] = []
    readings = [NOW]
    asked = itertools.count()

    def read() -> float:
        if next(asked) % 2 and durations:
            readings.append(readings[-1] + durations.pop(0))
        return readings[-1]

    # These have their tests in integration/windows/test_fresh_server.py.
    monkeypatch.setattr(preflight.index_directory, "check_index", lambda *_arguments: [])
    monkeypatch.setattr(preflight.record, "read_record", lambda *_arguments: {"nodes": [], "managers": []})
    monkeypatch.setattr(host_module.WindowsHost, "find_file", lambda _host, path: path)
    monkeypatch.setattr(host_module, "time", types.SimpleNamespace(time=read))
    return durations


def look(given: dict[str, t.Any], **answers: list[Step]) -> dict[str, t.Any]:
    directories = {
        path: kind(path, "ABSENT") for path in [given["software"]["root"], given["config_dir"], *given["directories"]]
    }
    written = [content(f"d:\\es-data\\{name}", None) for name in ("epoch.chk", "writer.chk", "truncate.chk")]
    steps = {**FINE, "directories": list(directories.values()), "data": written, **answers}
    if steps["service"] != FINE["service"]:  # only a new machine is asked for its open ports
        steps["ports"] = []
    elif "firewall" in answers:
        steps["ports"], steps["firewall"] = answers["firewall"], []
    with Scripted(*(step for name in FINE for step in steps[name]), is_dry_run="firewall" in answers) as there:
        return preflight.inspect(there, given)


def test_a_machine_that_can_run_its_part_has_no_problem() -> None:
    assert look(planned()) == {
        **{"changed": False, "problems": [], "notes": [], "warnings": [ANY], "full_disks": [], "running": []},
        **{"others": {}, "unreached_peers": [], "absent_user": None, "absent_group": None, "absent_home": None},
        "software_installed": False,
        "nodes": [
            {
                "name": "database",
                "running": False,
                "cluster_size": None,
                "insecure": None,
                "has_data": False,
                "checkpoints": {"epoch.chk": None, "writer.chk": None, "truncate.chk": None},
            }
        ],
        **{
            "variable_records": {},
            "last_versions": {},
            "full_stop_mark": MARK,
            "full_stop_begun": False,
            "first_passwords_marker": "",
            "is_created_with_acl": False,
            "deployed": {"nodes": [], "managers": []},
        },
    }
    assert look(planned(), **INSTALLED)["software_installed"]


def test_the_cluster_size_of_a_node_is_that_of_its_file() -> None:
    files = [content(path, "ClusterSize: 5\n" if path == CONFIG["database.yaml"] else None) for path in CONFIG.values()]
    assert look(planned(), files=files)["nodes"][0]["cluster_size"] == 5


def test_what_runs_holds_its_own_ports() -> None:
    done = look(planned(), service=RUNS, listeners=[])
    assert done["running"] == [{"service": "es-cluster1", "config": CONFIG["manager.yaml"], "pid": 812}]
    assert done["problems"] == []


def test_a_full_drive_of_a_running_node_is_advice() -> None:
    done = look(planned(), service=RUNS, listeners=[], space=[free("d", 2**20), free("c")])
    assert (done["problems"], [problem["code"] for problem in done["full_disks"]]) == ([], ["disk-full"])
    assert "the disk of drive d has 1 MiB left" in done["notes"][0]


HTTP_SYS = " TCP  0.0.0.0"
DATABASE = "IntIp: 192.168.1.11\n"
TEST_PROBLEMS: list[tuple[str, dict[str, t.Any], dict[str, list[Step]], str]] = [
    ("not-admin", {}, {"session": [ran(*network.SESSION, out='"x","S-1-16-8192"')]}, "LocalAccountTokenFilter"),
    ("clock-skew", {}, {"clock": [clock("2026-11-23T09:52:32")]}, "62 s ahead"),
    ("clock-skew", {}, {"clock": [clock("2026-11-23T09:50:28")]}, "62 s behind"),
    ("no-software", {"eventstore_archive": None}, {}, "eventstore_archive is not set"),
    ("no-manager", {}, {**INSTALLED, "manager": [kind(MANAGER, "ABSENT")]}, "commercial archive"),
    ("address-absent", {}, {"addresses": [ran(*network.ADDRESSES, out="")]}, f"{IP} is not an address"),
    ("port-taken", {}, {"listeners": listeners(f" TCP  {IP}:1113  0.0.0.0:0  ABH\u00d6REN  812")}, "process 812"),
    ("port-taken", {}, {"listeners": listeners(f"{HTTP_SYS}:30778  0.0.0.0:0  LISTENING  4")}, "servicestate"),
    (
        "port-taken",
        {},
        {"listeners": listeners(f"{HTTP_SYS}:2113  0.0.0.0:0  X  4", http=queue(f"HTTP://{IP}:2113:{IP}/", pid=815))},
        "by process 815",
    ),
    ("port-taken", {}, {"listeners": listeners(http=queue("HTTP://+:2113/X/", pid=816))}, "by process 816"),
    ("disk-full", {}, {"space": [free("d", 2**20), free("c")]}, "drive d has 1 MiB left"),
    ("disk-full", {}, {"space": [free("d"), free("c", 2**20)]}, "drive c has 1 MiB left"),
    ("temporary-disk", {}, {"temporary": [kind(TEMPORARY, "FILE")]}, "loses all data"),
    ("other-version", {}, {"service": [state("STOPPED", service="es-cluster1"), registry("es-cluster1", ImagePath=MANAGER.replace("3.4.0", "3.3.0"))]}, "last ran 3.3.0"),  # noqa: E501
    ("no-drive", {}, {"space": [said(script.query_free_bytes("d"), "ERROR:0|not ready"), free("c")]}, "not ready"),
    ("dns-missing", {}, {"dns": [dns("ADDRESSES:192.168.1.12 192.168.1.11")]}, "192.168.1.13"),
    ("dns-extra", {}, {"dns": [dns(f"ADDRESSES:{ALL_IPS} 10.0.0.1")]}, "10.0.0.1"),
    ("dns-unresolved", {}, {"dns": [dns("ERROR:0|No such host")]}, "No such host Add one A record for each host."),
]  # fmt: skip


@pytest.mark.parametrize(("code", "variables", "answers", "told"), TEST_PROBLEMS)
def test_one_wrong_answer_makes_one_problem(
    code: str, variables: dict[str, t.Any], answers: dict[str, list[Step]], told: str
) -> None:
    problems = look(planned(**variables), **answers)["problems"]
    assert {problem["code"] for problem in problems} == {code}
    assert any(told in f"{problem['text']} {problem['hint']}" for problem in problems)


@pytest.mark.parametrize("path", CONFIG.values())
@pytest.mark.parametrize("damaged", [None, b"\xff"])
def test_a_damaged_file_is_told_and_an_empty_one_is_none(path: str, damaged: bytes | None) -> None:
    damaged = damaged or (b"no line of it\n" if path.endswith("esconfig") else b"a: [")
    files = [content(file, damaged if file == path else b"\xef\xbb\xbf\r\n") for file in CONFIG.values()]
    (problem,) = look(planned(), files=files)["problems"]
    assert problem["code"] == "file-damaged"
    assert path in problem["text"]
    assert f"move {path} {path}.damaged" in problem["hint"]


@pytest.mark.parametrize(
    ("text", "variables", "asked", "told"),
    [
        ("Db: d:\\old\n", {}, "d:\\old", "they are in d:\\old, and Db is d:\\es-data now"),
        ("Db: D:/ES-data/\n", {"eventstore_database_options": {"MemDb": True}}, "D:/ES-data/", "MemDb is true now"),
        ("Db: D:/ES-data/\n", {}, None, None),
        ("Db: d:\\old\nMemDb: true\n", {}, None, None),
        ("IntIp: 192.168.1.11\n", {}, None, None),  # by default it is next to the program
    ],
)
def test_data_that_would_be_left_behind_are_told(
    text: str, variables: dict[str, t.Any], asked: str | None, told: str | None
) -> None:
    given = planned(**variables)
    files = [content(path, text if path == CONFIG["database.yaml"] else None) for path in CONFIG.values()]
    if asked is None:
        assert look(given, files=files)["problems"] == []
        return
    writer = ntpath.join(asked, "writer.chk")
    (problem,) = look(given, files=[*files, kind(writer, "FILE")])["problems"]
    assert problem["code"] == "data-left-behind"
    assert told in problem["text"]
    assert look(given, files=[*files, kind(writer, "ABSENT")])["problems"] == []  # moved


def test_a_file_in_the_place_of_a_directory_is_told() -> None:
    given = planned()
    paths = dict.fromkeys([given["software"]["root"], given["config_dir"], *given["directories"]])
    for wrong in paths:
        steps = [kind(path, "FILE" if path == wrong else "DIRECTORY") for path in paths]
        (problem,) = look(given, directories=steps)["problems"]
        assert problem["code"] == "not-a-directory"
        assert wrong in problem["text"]


@pytest.mark.parametrize(
    ("variables", "code"),
    [
        ({"eventstore_user": "x"}, "not-for-windows"),
        ({"eventstore_environment": {"A": "b"}}, "not-for-windows"),
        ({"eventstore_service_provider": "systemd"}, "not-linux"),
    ],
)
def test_what_windows_has_not_is_told(variables: dict[str, t.Any], code: str) -> None:
    assert [problem["code"] for problem in look(planned(**variables))["problems"]] == [code]


@pytest.mark.parametrize(
    ("version", "codes"), [("23.10.8", ["no-service"]), ("25.0.1", ["no-service"]), ("26.1.0", [])]
)
def test_a_version_that_cannot_be_a_service_has_a_plan_and_is_not_deployed(version: str, codes: list[str]) -> None:
    """Playbooks that use only HTTP need the plan."""
    given = planned(eventstore_version=version, eventstore_user="LocalSystem")
    assert [problem.code for problem in preflight._check_services(given)] == codes


def test_a_database_on_the_temporary_disk_is_advice_once_it_exists() -> None:
    data = [content("d:\\es-data\\epoch.chk", None), content("d:\\es-data\\writer.chk", b"\1" * 8)]
    data += [content("d:\\es-data\\truncate.chk", None)]
    done = look(planned(), data=data, temporary=[kind(TEMPORARY, "FILE")])
    assert (done["problems"], done["nodes"][0]["checkpoints"]["writer.chk"]) == ([], "AQEBAQEBAQE=")
    assert "temporary disk" in done["notes"][0]


@pytest.mark.parametrize(
    ("first", "second", "is_wrong"),
    [
        ("09:51:30", None, False),
        ("09:53:00", "09:53:05", False),  # the middle of the two counts
        ("09:52:40", "09:52:40", False),  # it took 40 s to ask, so it can be anywhere between 30 s and 70 s ahead
        ("09:52:40", "09:53:13", True),
        ("09:53:30", None, True),
    ],
)
def test_a_clock_is_wrong_only_if_it_is_whenever_it_was_read(
    controller: list[float], first: str, second: str | None, is_wrong: bool
) -> None:
    controller.extend([40.0, 1.0])
    steps = [clock(f"2026-11-23T{text}") for text in (first, second) if text]
    with Scripted(*steps) as there:
        assert bool(list(preflight._check_clock(there))) == is_wrong


def test_a_reservation_in_the_way_is_noted_and_is_no_problem() -> None:
    shown = "    URL prenotati : http://+:2113/\n        Utente: \\Everyone\n            SDDL: D:(A;;GX;;;WD)\n"
    done = look(planned(), urls=[ran(*urlacl.SHOW, out=shown)])
    (note,) = done["notes"]
    assert "http://+:2113/ is reserved" in note
    assert done["problems"] == []


# What a directory has that is made below C:, and what the advice makes of it.
DEFAULT = "O:BAG:DUD:AI(A;OICIID;FA;;;BA)(A;OICIID;FA;;;SY)(A;OICIID;0x1200a9;;;BU)(A;OICIID;0x1301bf;;;AU)"
ADVISED = "O:BAG:DUD:PAI(A;OICI;FA;;;BA)(A;OICI;FA;;;SY)(A;OICI;0x1200a9;;;LS)"


@pytest.mark.parametrize(
    ("sddl", "is_told"),
    [
        (DEFAULT, True),
        (ADVISED, False),
        ("D:(A;;FW;;;LS)", True),
        ("D:(A;;FW;;;LS)(D;;FW;;;LS)", False),
        ("odd", False),
    ],
)
def test_what_the_services_account_could_replace_is_noted(sddl: str, is_told: bool) -> None:
    answers = [said(script.query_permissions(TRUSTED[0]), f"SDDL:{sddl}"), missing(TRUSTED[1])]
    notes = look(planned(), permissions=answers)["notes"]
    assert ['icacls "c:\\EventStore" /inheritance:r' in note for note in notes] == [True] * is_told


@pytest.mark.parametrize(
    ("clients", "answer", "told"),
    [
        (None, profiles("True"), "blocks the TCP ports 1112, 1113, 2112, 2113, 30777, 30778 unless"),
        (None, profiles("False"), ""),
        (["any"], profiles("True"), ""),
        (["any"], profiles("True", "False"), "group policy ignores local firewall rules in the profile Public"),
        (None, said(script.list_firewall_profiles(), "ERROR:0|There are no more endpoints."), ""),
    ],
)
def test_a_firewall_that_may_block_a_new_cluster_is_noted(clients: list[str] | None, answer: Step, told: str) -> None:
    is_closed = told != ""  # unless a rule of the operator opens the ports
    own_rule = rows(script.list_firewall_openings(), ("TCP", "1000-40000", "", "Any"))
    done = look(planned(eventstore_firewall_clients=clients), firewall=[answer, *[own_rule] * is_closed])
    assert (done["problems"], [told in note for note in done["notes"]]) == ([], [True] * bool(told))


def test_with_nssm_every_version_can_be_deployed() -> None:
    nssm = {"eventstore_windows_wrapper": "nssm.exe", "eventstore_windows_wrapper_checksum": f"sha256:{'0' * 64}"}
    for version in ("5.0.11", "23.10.8"):
        given = planned(eventstore_version=version, eventstore_cluster_mode="nodes", **nssm)
        assert list(preflight._check_services(given)) == []
        assert [problem.code for problem in preflight._check_services({**given, "wrapper": None})] == ["no-service"]


def test_a_linux_plan_is_refused_before_anything_is_asked() -> None:
    with Scripted() as there, pytest.raises(HostError, match="its variables do not say so"):
        preflight.inspect(there, {**planned(), "platform": "linux"})


# -- nodes without a manager, on a host that keeps its state -----------------------------------------------------------

OWN, FILE = "es-cluster1-database", CONFIG["database.yaml"]
DATA = {"d:\\es-data\\writer.chk": bytes(8)}
plan_once = functools.cache(planned)


class Host(ServiceHost):
    def run_program(self, program: str, *arguments: str) -> Ran:
        printed = {network.SESSION[0]: '"x","S-1-16-12288"', network.ADDRESSES[0]: ROUTES}
        return Ran(0, printed[program]) if program in printed else super().run_program(program, *arguments)

    def inspect(self, **machine: t.Any) -> dict[str, t.Any]:
        self._known.clear()  # as in a new task
        found = preflight.inspect(self, {**plan_once(eventstore_version="26.1.0"), **machine})
        return {**found, "codes": [problem["code"] for problem in found["problems"]]}


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(monkeypatch)
    made.services, made.asked = {}, (NOW, NOW)
    made.answers |= {"EsTime": "TIME:2026-11-23T09:51:30", "EsProfiles": "ROWS:", "EsAddresses": f"ADDRESSES:{ALL_IPS}"}
    monkeypatch.setattr(preflight.prerequisites, "check_runtime", lambda *_given, **_how: [])
    stopped = types.SimpleNamespace(report_stopped_services=lambda: ["store has a node"])
    monkeypatch.setattr(preflight.search, "Machine", lambda _host: stopped)
    return made


@pytest.mark.parametrize(
    ("name", "state_", "listeners_", "runs"),
    [
        (OWN, "RUNNING", {}, True),
        ("es-cluster1", "RUNNING", {}, True),
        (OWN, "STOPPED", {f"{IP}:80": 7}, False),
        (OWN, "STOPPED", {f"{IP}:80": 8, f"{IP}:2113": 7, f"{IP}:8080": 8}, True),
    ],
    ids=["its service", "its former manager", "stopped", "an orphan"],
)
def test_a_node_is_down_only_without_a_running_service_and_a_listener(
    host: Host, name: str, state_: str, listeners_: dict[str, int], runs: bool
) -> None:
    host.services, host.listeners = {name: Service(state_)}, listeners_
    host.answers["EsProcess"] = "ERROR:0|No process."
    (node,) = preflight.inspect_nodes(host, plan_once(eventstore_version="26.1.0"))
    assert (node["running"], node["is_down"], "reason" in node) == (runs, not runs, not runs)


def test_status_sees_the_hold_of_a_migration(host: Host) -> None:
    machine = plan_once(eventstore_version="26.1.0")
    assert "hold" not in preflight.inspect_nodes(host, machine)[0]
    host.add({f"{CONFIG['database.yaml']}.hold": b'{"operation": "migrate", "owner": "ann", "since": "noon"}'})
    assert preflight.inspect_nodes(host, machine)[0]["hold"]["operation"] == "migrate"


def test_data_without_a_service_of_ours_may_belong_to_a_stopped_foreign_one(host: Host) -> None:
    assert host.inspect()["codes"] == []
    host.add(DATA)
    assert host.inspect()["codes"] == ["packaged-data"]
    host.services[OWN] = Service("STOPPED", line="c:\\winsw.exe")
    assert host.inspect()["codes"] == ["packaged-data"]
    host.services[OWN] = Service("STOPPED")
    assert host.inspect()["codes"] == []


@pytest.mark.parametrize(
    ("mode", "own", "advice"),
    [
        ("", "RUNNING", ""),
        ("disabled", "RUNNING", ""),
        ("auto", "RUNNING", "start= disabled"),
        ("auto", "STOPPED", "take_over"),
    ],
)
def test_a_replaced_service_must_not_start_a_second_node_at_boot(host: Host, mode: str, own: str, advice: str) -> None:
    host.add({f"{FILE}.replaced": foreign.format_record(foreign.Replaced("store", "auto", "", "", ""))})
    host.services = {OWN: Service(own), **({"store": Service("STOPPED", mode)} if mode else {})}
    found = host.inspect()
    assert found["others"] == ({"database": "store"} if mode else {})
    assert [advice in problem["hint"] for problem in found["problems"]] == [True] * bool(advice)


def test_a_foreign_node_may_name_its_file_by_a_relative_path(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    node = describe_unknown(Installed("database", "es", "store", "es.yaml", False, True, True, None), "unreadable")
    monkeypatch.setattr(preflight.record, "read_record", lambda *_arguments: {"nodes": [node], "managers": []})
    assert host.inspect()["variable_records"] == {}


def test_only_start_empty_may_leave_data_behind(host: Host) -> None:
    host.add({FILE: b"Db: d:\\old", "d:\\old\\writer.chk": b""})
    assert [host.inspect(start_empty=given)["codes"] for given in (False, True)] == [["data-left-behind"], []]


def vary_node(**changes: t.Any) -> dict[str, t.Any]:
    return {**plan_once(eventstore_version="26.1.0")["nodes"][0], **changes}


def test_the_data_or_the_variables_of_one_of_two_nodes_count(host: Host) -> None:
    host.add(DATA)
    second = vary_node(name="second", options={"Db": "d:\\second"}, listen=["0.0.0.0:1", "127.0.0.1:2"])
    assert host.inspect(nodes=[vary_node(), second], dns=None)["codes"] == ["packaged-data"]
    assert host.inspect(nodes=[vary_node(environment={"A": "b"}), second])["codes"] == ["not-for-windows"]


def test_a_node_runs_with_its_manager_and_only_a_new_manager_is_warned_of(host: Host) -> None:
    host.add(DATA)
    found = host.inspect(**plan_once())
    assert (found["codes"], found["nodes"][0]["running"], len(found["warnings"])) == ([], False, 1)
    host.services = {"es-cluster1": Service(line="c:\\manager.exe")}
    found = host.inspect(**plan_once())
    assert (found["nodes"][0]["running"], found["warnings"]) == (True, [])


def test_the_operator_is_not_told_to_stop_a_node_that_could_get_no_service(host: Host) -> None:
    host.services, host.listeners = {"es-cluster1": Service(line=MANAGER)}, {f"{IP}:2113": 7}
    found = host.inspect(**plan_once(eventstore_cluster_mode="nodes"))
    assert (found["codes"], found["running"]) == (["no-service"], [])


@pytest.mark.parametrize(
    ("service", "is_checked"), [(Service(), False), (Service("STOPPED"), True), (Service(line=PROGRAM), True)]
)
def test_the_runtime_is_checked_unless_the_planned_version_runs(
    host: Host, monkeypatch: pytest.MonkeyPatch, service: Service, is_checked: bool
) -> None:
    monkeypatch.setattr(
        preflight.prerequisites, "check_runtime", lambda *_given, **_how: [Problem("no-runtime", "", "")]
    )
    host.services[OWN] = service
    assert ("no-runtime" in host.inspect()["codes"]) is is_checked


@pytest.mark.parametrize(
    ("state_", "mib", "codes", "notes", "full"),
    [
        ("STOPPED", 0, ["disk-full", "no-drive"], 0, 0),
        ("STOPPED", 256, [], 0, 0),
        ("RUNNING", 0, [], 1, 1),
        ("RUNNING", 256, [], 1, 0),
    ],
)
def test_installed_software_needs_no_room_and_a_start_needs_one_chunk(
    host: Host, state_: str, mib: int, codes: list[str], notes: int, full: int
) -> None:
    host.add({"c:\\EventStore\\26.1.0\\KurrentDB.exe": b""})
    host.services[OWN], host.answers["EsFree"] = Service(state_), f"FREE:{mib * 2**20}"
    found = host.inspect(software={**plan_once(eventstore_version="26.1.0")["software"], "archive": None})
    assert (found["codes"], len(found["full_disks"])) == (codes, full)
    assert sum("MiB left" in note for note in found["notes"]) == notes


def test_new_software_needs_room_beside_a_running_node(host: Host) -> None:
    host.services[OWN], host.answers["EsFree"] = Service(), "FREE:1"
    assert host.inspect()["codes"] == ["disk-full"]


def test_a_clock_in_doubt_is_read_again(host: Host) -> None:
    host.asked = (NOW - 70, NOW - 50)
    host.inspect()
    assert host.calls.count(["EsTime"]) == 2


def test_a_node_runs_whichever_of_the_running_services_is_its_own() -> None:
    machine = plan_once(eventstore_version="26.1.0")
    assert preflight._is_running(machine, machine["nodes"][0], [{"service": name} for name in ("a", OWN, "z")])


def test_data_without_a_service_are_found_for_any_node() -> None:
    checkpoints = {name: {preflight.WRITER: position} for name, position in zip("abc", (None, 900, None))}
    assert preflight._has_data_without_service(plan_once(eventstore_version="26.1.0"), {}, checkpoints)


@pytest.mark.parametrize(("port", "kept"), [(2113, {"10.0.0.2"}), (443, set())])
def test_the_firewall_admits_a_former_peer_while_any_port_of_the_rule_is_held(
    host: Host, port: int, kept: set[str]
) -> None:
    host.listeners = {f"{IP}:{each}": 7 for each in (80, port, 8080)}
    planned, found = (
        firewall.windows_firewall.Rule(frozenset({"2113"}), frozenset({ip})) for ip in ("10.0.0.3", "10.0.0.2")
    )
    assert firewall._keep_former_peers(host, planned, found).sources == {"10.0.0.3", *kept}
