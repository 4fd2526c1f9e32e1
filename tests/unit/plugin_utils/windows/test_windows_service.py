# SPDX-License-Identifier: GPL-3.0-or-later
"""What es_service decides on Windows: by the service control manager, not by what a program said or ended with."""

from __future__ import annotations

import base64
import dataclasses
import struct
import typing as t
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    GossipError,
    HostError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import network, restarts, script, services
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.task import make_peers
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import admission, service
from tests.unit.plugin_utils.windows.scripted import (
    Scripted,
    Step,
    again,
    content,
    kind,
    process,
    ran,
    registry,
    said,
    state,
)
from tests.unit.plugin_utils.windows.with_services import (
    FILE,
    NEW,
    NSSM,
    OLD,
    OPTIONS,
    PROGRAMS,
    TASK,
    Service,
    ServiceHost,
)

PROGRAM = "c:\\EventStore\\3.4.0\\EventStore.WindowsManager.exe"
CONFIG, WATCHDOG, DATABASE = (f"c:\\es\\{name}" for name in ("manager.yaml", "watchdog.esconfig", "database.yaml"))
RESTARTS = struct.pack("<7I", 86400, 0, 0, 1, 20, 1, 5000).hex()
GOOD = {
    **{"Start": "0x2", "DelayedAutostart": "0x1", "ImagePath": f'"{PROGRAM}" -x', "FailureActions": RESTARTS},
    "FailureActionsOnNonCrashFailures": "0x1",
}
OFF = {**GOOD, "Start": "0x4"}
DISABLE, ENABLE = (ran(*services.set_start_mode("es", mode)) for mode in (services.DISABLED, services.DELAYED))
STOP, START = [DISABLE, ran(*services.stop("es"))], ran(*services.start("es"))
RECOVERY = [ran(*words) for words in services.set_recovery("es")]
RECOVERS = [" ".join(words) for words in services.set_recovery("es")]
INSTALL = services.install(PROGRAM, "es", CONFIG)
UNINSTALL = ran(*services.uninstall(PROGRAM, "es"))
IS_THERE = kind(PROGRAM, "FILE")
REMOVABLE = {"absent": [IS_THERE]}
PARAMS: dict[str, t.Any] = {
    **{"name": "es", "kind": "manager", "state": "started", "provider": "auto", "enabled": None, "version": "3.4.0"},
    **{"executable": PROGRAM, "config": CONFIG, "timeout": 10.0, "arguments": [], "environment": {}, "user": None},
    **{"group": None, "upgrade": None, "cluster": None, "start_empty": False, "replaces": None, "writable": []},
}


def bring(there: t.Any, state_: str, **params: t.Any) -> dict[str, t.Any]:
    given = {**PARAMS, "state": state_, **params}
    return service.WindowsService(there, given).bring_to(state_, make_peers(given))


def look(name: str | None, values: dict[str, str] | None = None, *, pid: int = 0) -> list[Step]:
    """The service control manager is asked, and the registry of what it knows."""
    runs = [process(pid)] if name not in (None, "STOPPED") else []
    return [state(name), *([registry(**(values or GOOD))] if name else []), *runs]


def listening(*endpoints: str, pid: int = 7, http: str = "") -> list[Step]:
    lines = [f"  TCP    {endpoint}    0.0.0.0:0    LISTENING    {pid}" for endpoint in endpoints]
    return [ran(*network.LISTENERS, out="\n".join(lines)), ran(*network.QUEUES, out=http)]


def queue(*urls: str, pid: int) -> str:
    return "\n".join(["Cola:", "    Procesos:", f"        {pid}", "    URL:", *(f"        {url}" for url in urls)])


MANAGER, NODE_PID = 800, 812
RUNS_MANAGER = f'{MANAGER} 700 "{PROGRAM}" -InstanceName es'
RUNS_NODE = f"{NODE_PID} {MANAGER} c:\\EventStore\\3.4.0\\EventStore.ClusterNode.exe --config c:\\es\\database.yaml"


def processes(*rows: str) -> Step:
    table = "\0".join(rows or (RUNS_MANAGER,))
    return said(script.list_processes(), f"PROCESSES:{base64.b64encode(table.encode()).decode()}")


NO_NODES = content(CONFIG, "IntIp: 192.168.1.11\nExtIp: 192.168.1.11\nEnableWatchdog: false\n")
FOUND = [*look("STOPPED"), NO_NODES]
RUNS = [*look("RUNNING", pid=MANAGER), NO_NODES]
ALONE = [processes(), *listening()]


@pytest.fixture(autouse=True)
def answers(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Who was asked over HTTP; all answer."""
    asked: list[str] = []

    def ask(contact: t.Any) -> dict[str, t.Any]:
        asked.append(str(contact.endpoint))
        return {"serverIp": contact.endpoint.host}

    monkeypatch.setattr(readiness, "ask", ask)
    return asked


@pytest.fixture(autouse=True)
def _no_records(monkeypatch: pytest.MonkeyPatch) -> None:
    """The files beside a node's configuration are left to integration/service/test_both_platforms.py."""
    monkeypatch.setattr(admission.WindowsNodeFiles, "look", lambda _self, _occasion: [])
    for name in ("note_running", "forget"):
        monkeypatch.setattr(admission.WindowsNodeFiles, name, lambda _self: None)


# -- installing --------------------------------------------------------------------------------------------------------


def test_the_service_that_is_there_afterwards_counts_and_not_how_the_installer_ended() -> None:
    steps = [IS_THERE, ran(*INSTALL, out="fatal", code=3), *RECOVERY, *look(None), *look("STOPPED")]
    with Scripted(state(None), NO_NODES, *steps) as there:
        done = bring(there, "installed")
        assert there.commands == [" ".join(INSTALL), *RECOVERS]
    assert (done["changed"], done["status"], done["start_mode"]) == (True, "STOPPED", "delayed")
    assert done["warnings"] == []


@pytest.mark.parametrize("printed", ["", "Cannot start service from the command line or a debugger."])
def test_an_installer_that_ends_with_0_and_installs_nothing_is_explained(clock: list[float], printed: str) -> None:
    steps = [NO_NODES, IS_THERE, ran(*INSTALL, out=printed), *RECOVERY, ran(*services.start("es"), code=2)]
    steps.append(state(None, again=True))
    with Scripted(state(None), *steps) as there, pytest.raises(HostError, match="has no service es") as failed:
        bring(there, "started")
    assert (printed or "It printed nothing") in str(failed.value)
    assert " ".join(INSTALL) in str(failed.value)
    assert clock[0] >= service.SEEN_TIMEOUT_S


@pytest.mark.parametrize("found", ["ABSENT", "DIRECTORY"])
def test_nothing_is_run_that_is_not_there(found: str) -> None:
    with (
        Scripted(state(None), NO_NODES, kind(PROGRAM, found)) as there,
        pytest.raises(ServiceError, match="Unpack the vendor's software first"),
    ):
        bring(there, "installed")
    given = [state("STOPPED"), registry(**GOOD), NO_NODES, kind(PROGRAM, found)]
    with Scripted(*given) as there, pytest.raises(ServiceError, match=r"sc\.exe delete es"):
        bring(there, "absent")


def test_a_service_that_is_marked_for_deletion_is_waited_for_before_it_is_installed(clock: list[float]) -> None:
    marked = {**GOOD, "DeleteFlag": "0x1"}
    begin = [*look("STOPPED", marked), NO_NODES]
    installs = [IS_THERE, ran(*INSTALL), *RECOVERY, *look("STOPPED")]
    with Scripted(*begin, *look("STOPPED", marked), state(None), *installs) as there:
        assert bring(there, "installed")["changed"]
    with (
        Scripted(*begin, *again(look("STOPPED", marked))) as there,
        pytest.raises(ServiceError, match=r"it is marked for deletion, so it cannot be installed: .*1072"),
    ):
        bring(there, "installed")
    assert clock[0] >= 10


def test_a_service_of_another_program_is_left_as_it_is() -> None:
    with Scripted(*look("STOPPED", {**GOOD, "ImagePath": "c:\\nssm.exe"}), NO_NODES) as there:
        done = bring(there, "installed")
    assert not done["changed"]
    assert "runs another program: c:\\nssm.exe" in done["warnings"][0]


def test_a_command_line_that_windows_does_not_change_is_an_error() -> None:
    old = {**GOOD, "ImagePath": '"C:\\EventStore\\3.3.0\\EventStore.WindowsManager.exe" -x'}
    denied = said(script.set_command_line("es", GOOD["ImagePath"]), "CHANGED:2")
    with Scripted(*look("STOPPED", old), NO_NODES, denied) as there, pytest.raises(ServiceError, match="returned 2"):
        bring(there, "started")


# -- how it starts, and what follows its end ---------------------------------------------------------------------------

MODES = [
    ("0x2", {"DelayedAutostart": "0x1"}, "delayed"),
    ("0x2", {"DelayedAutostart": "0x0"}, "auto"),
    ("0x3", {}, "manual"),
]


@pytest.mark.parametrize(("start", "more", "mode"), MODES)
@pytest.mark.parametrize("enabled", [True, False])
def test_a_wrong_start_mode_is_set_and_looked_at(start: str, more: dict[str, str], mode: str, enabled: bool) -> None:
    found = registry(**{**GOOD, "Start": start, **more})
    is_right = enabled == (mode != "manual")
    sets = services.set_start_mode("es", services.DELAYED if enabled else services.MANUAL)
    wanted = {**GOOD, "Start": "0x2" if enabled else "0x3"}
    steps = [] if is_right else [ran(*sets), state("STOPPED"), registry(**wanted)]
    with Scripted(state("STOPPED"), found, NO_NODES, *steps) as there:
        assert bring(there, "installed", enabled=enabled)["changed"] is not is_right
    if not is_right:
        with (
            Scripted(state("STOPPED"), found, NO_NODES, ran(*sets, code=5)) as there,
            pytest.raises(HostError, match=r"sc\.exe exited with 5"),
        ):
            bring(there, "installed", enabled=enabled)


def test_only_a_start_enables_a_service_that_a_stop_has_disabled() -> None:
    with Scripted(*look("STOPPED", OFF), NO_NODES) as there:
        assert not bring(there, "installed")["changed"]
    with Scripted(*look("STOPPED", OFF), NO_NODES, ENABLE, *look("STOPPED"), START, *look("RUNNING")) as there:
        assert bring(there, "started")["start_mode"] == "delayed"


@pytest.mark.parametrize("values", [{"FailureActions": ""}, {"FailureActionsOnNonCrashFailures": "0x0"}])
def test_a_service_that_windows_would_not_restart_gets_its_recovery(values: dict[str, str]) -> None:
    with Scripted(*look("STOPPED", {**GOOD, **values}), NO_NODES, *RECOVERY, *look("STOPPED")) as there:
        assert bring(there, "installed")["changed"]


# -- starting ----------------------------------------------------------------------------------------------------------


def test_a_start_is_over_when_the_manager_answers_and_not_before(answers: list[str]) -> None:
    waits = [*look("START_PENDING") * 2, *look("RUNNING", pid=MANAGER)]
    with Scripted(*FOUND, ran(*services.start("es"), code=2), *waits) as there:
        done = bring(there, "started")
    assert (done["changed"], done["status"]) == (True, "RUNNING")
    assert answers == ["192.168.1.11:30778"]


def test_a_server_that_listens_on_all_addresses_is_not_asked_at_the_controller(answers: list[str]) -> None:
    everywhere = content(CONFIG, "IntIp: 0.0.0.0\nExtIp: 0.0.0.0\nEnableWatchdog: false\n")
    with Scripted(*RUNS[:3], everywhere) as there:
        bring(there, "started")
    assert answers == ["192.168.1.11:30778"]


@pytest.mark.parametrize(
    ("seen", "told", "waits"),
    [
        (look("STOPPED"), "it is STOPPED and not RUNNING", False),
        (look(None), "it is not installed and not RUNNING", False),
        (look("START_PENDING"), "it is START_PENDING and not RUNNING", True),
        (look("PAUSED"), "it is PAUSED and not RUNNING", True),
    ],
)
def test_a_start_that_comes_to_nothing_fails_with_what_the_host_said(
    clock: list[float], answers: list[str], seen: list[Step], told: str, waits: bool
) -> None:
    started = ran(*services.start("es"), out="The service was started.", code=0)
    with (
        Scripted(*FOUND, started, *(again(seen) if waits else seen)) as there,
        pytest.raises(
            ServiceError, match=rf"{told} \(timeout: 10 s\); net\.exe exited with 0: The service was started"
        ),
    ):
        bring(there, "started")
    assert (clock[0] >= 10) == waits
    assert answers == []


@pytest.mark.parametrize("is_running", [False, True], ids=["error 1053", "exits later"])
def test_a_node_that_does_not_start_has_its_log_named(monkeypatch: pytest.MonkeyPatch, is_running: bool) -> None:
    monkeypatch.setattr(readiness, "ask", MagicMock(side_effect=GossipError("refused")))
    file = content(DATABASE, "NodeIp: 192.168.1.11\nReplicationIp: 192.168.1.11\nInsecure: true\nLog: c:\\es-log\n")
    first = [START, *look("RUNNING", pid=5)] if is_running else [START]
    tries = [*look("STOPPED"), START, *look("STOPPED"), START, *look("STOPPED")]
    with Scripted(*look("STOPPED"), file, *listening(), *first, *tries) as there, pytest.raises(ServiceError) as raised:
        bring(there, "started", **NODE_SERVICE)
    assert "Read its log in c:\\es-log" in str(raised.value)


def test_a_manager_that_runs_and_does_not_answer_fails_and_is_left_running(monkeypatch: pytest.MonkeyPatch) -> None:
    def silent(*_asked: object) -> dict[str, t.Any]:
        raise GossipError("no answer")

    monkeypatch.setattr(readiness, "ask", silent)
    with (
        Scripted(*FOUND, START, *look("RUNNING")) as there,
        pytest.raises(ServiceError, match=r"within 10 s it did not answer .*left running"),
    ):
        bring(there, "started")
    with Scripted(*RUNS) as there, pytest.raises(ServiceError, match="did not answer"):
        bring(there, "started")


NODE_SERVICE = {"kind": "database", "version": "24.10.6", "executable": "c:\\es\\KurrentDB.exe", "config": DATABASE}
NODE_SERVICE["user"] = "LocalSystem"  # whose rights are not looked at
NODE_FILE = content(DATABASE, "NodeIp: 192.168.1.11\nReplicationIp: 192.168.1.11\nInsecure: true\n")


@pytest.mark.parametrize(("ends", "comes_back"), [(0, True), (2, True), (3, False)])
def test_a_node_that_ends_to_cut_its_log_is_started_again_and_one_that_goes_on_ending_is_not(
    monkeypatch: pytest.MonkeyPatch, ends: int, comes_back: bool
) -> None:
    """Windows takes an end with exit code 0 for a wish."""
    left = [GossipError("refused")] * ends

    def ask(_contact: object) -> dict[str, t.Any]:
        if left:
            raise left.pop()
        return {"version": "24.10.6"}

    monkeypatch.setattr(readiness, "ask", ask)
    again_ = [step for number in range(ends) for step in (*look("STOPPED"), *([START] if number < 2 else []))]
    task = [ran(*restarts.query("es"), out=restarts.render_task("es"))] if comes_back else []
    with Scripted(*look("STOPPED"), NODE_FILE, *listening(), START, *look("RUNNING", pid=5), *again_, *task) as there:
        if comes_back:
            assert bring(there, "started", **NODE_SERVICE)["answer"] == {"version": "24.10.6"}
            return
        with pytest.raises(ServiceError, match="the service is STOPPED: it exited after its start"):
            bring(there, "started", **NODE_SERVICE)


@pytest.mark.parametrize(
    ("kind_", "version", "why"),
    [
        ("database", "5.0.11", "run only under the service of a manager"),
        ("database", "23.10.6", "cannot be a service of Windows"),
        ("database", "24.10.4", "cannot be a service of Windows"),
        ("database", "25.0.1", "cannot be a service of Windows"),
        ("manager", "24.10.6", "has none: managers exist only up to 5.x"),
        ("database", "24.10.6", ""),
        ("database", "25.1.0", ""),
        ("database", "26.1.0", ""),
        ("manager", "5.0.11", ""),
    ],
)
def test_what_can_be_a_service(kind_: str, version: str, why: str) -> None:
    given = {**PARAMS, "kind": kind_, "version": version}
    if not why:
        service.refuse_unsupported(given)
        return
    with pytest.raises(ServiceError, match=why):
        service.refuse_unsupported(given)


def test_one_that_runs_with_older_files_is_told_and_not_touched() -> None:
    text = "IntIp: 192.168.1.11\nExtIp: 192.168.1.11\nEnableWatchdog: false\n"
    for written, reasons in (("08:51:31", [f"{CONFIG} was written after pid {MANAGER} was started"]), ("08:51:30", [])):
        config = content(CONFIG, text, written=f"2026-11-23T{written}")
        with Scripted(*RUNS[:3], config) as there:
            result = bring(there, "started")
        assert (result["changed"], result["pid"], result["restart_needed"]) == (False, MANAGER, reasons)


def test_a_node_that_outlived_its_manager_is_seen_before_a_second_one_is_started_on_its_data() -> None:
    """By the TCP port that it binds itself, and by the URL that http.sys has for it."""
    for held in (
        listening("192.168.1.11:1112", pid=99),
        listening("0.0.0.0:2113", pid=4, http=queue("HTTP://192.168.1.11:2113:192.168.1.11/", pid=99)),
        listening(http=queue("HTTP://+:2112/", pid=99)),
    ):
        for wanted in ("started", "restarted"):
            with (
                Scripted(*FOUND[:2], *NODES, NODE, *held) as there,
                pytest.raises(ServiceError, match=r"are in use: .*\(process 99\).*two nodes corrupt the same data"),
            ):
                bring(there, wanted)
            assert there.commands == []
        with Scripted(*look("STOPPED", OFF), *NODES, NODE, *held) as there:
            (told,) = bring(there, "stopped")["warnings"]
        assert "(process 99)" in told
    unknown = listening("0.0.0.0:2113", pid=4)
    with Scripted(*FOUND[:2], *NODES, NODE, *unknown) as there, pytest.raises(ServiceError, match="servicestate"):
        bring(there, "started")


# -- stopping ----------------------------------------------------------------------------------------------------------


def test_a_stop_waits_for_the_end_of_the_service() -> None:
    waits = [*look("STOP_PENDING") * 2, *look("STOPPED", OFF)]
    with Scripted(*RUNS, *ALONE, DISABLE, ran(*services.stop("es"), code=2), *waits) as there:
        assert bring(there, "stopped")["status"] == "STOPPED"
    with Scripted(*look("STOPPED", OFF), NO_NODES) as there:
        assert not bring(there, "stopped")["changed"]


def test_a_service_that_has_exited_by_itself_is_disabled_by_a_stop() -> None:
    with Scripted(*FOUND, DISABLE, *look("STOPPED", OFF)) as there:
        assert bring(there, "stopped")["start_mode"] == "disabled"


@pytest.mark.parametrize("wanted", ["stopped", "restarted", "absent"])
@pytest.mark.parametrize("stays", ["STOP_PENDING", "RUNNING"])
def test_a_stop_that_does_not_end_fails_and_restores_the_start_type_of_what_is_to_run(
    clock: list[float], wanted: str, stays: str
) -> None:
    checked = [IS_THERE] if wanted == "restarted" else []
    steps = [
        *REMOVABLE.get(wanted, ()),
        *ALONE,
        *checked,
        DISABLE,
        ran(*services.stop("es"), out="2186", code=2),
        *again(look(stays)),
        *([ENABLE] if stays == "RUNNING" or wanted == "restarted" else []),
    ]
    with (
        Scripted(*RUNS, *steps) as there,
        pytest.raises(ServiceError, match=f"it is {stays} and not STOPPED .timeout: 10 s.; .* 2: 2186"),
    ):
        bring(there, wanted)
    assert clock[0] >= 10


NODES = [
    content(CONFIG, f"IntIp: 192.168.1.11\nExtIp: 192.168.1.11\nEnableWatchdog: true\nWatchdogConfig: {WATCHDOG}\n"),
    content(WATCHDOG, f"# --config {DATABASE}\n"),
]
NODE = content(DATABASE, "IntIp: 192.168.1.11\nExtIp: 192.168.1.11\nClusterSize: 3\n")
SINGLE = content(DATABASE, "IntIp: 192.168.1.11\nExtIp: 192.168.1.11\nClusterSize: 1\n")
LISTENS = listening(
    *("192.168.1.11:1112", "192.168.1.11:1113"),
    pid=NODE_PID,
    http=queue("HTTP://192.168.1.11:2112/", "HTTP://192.168.1.11:2113/", pid=NODE_PID),
)
OVERRIDE = {"name": "c", "override": "c", "owner": "me", "settle": 0.0, "wait": 0.0, "stall": 0.0, "calm": 0.0}
WITH_NODE = [processes(RUNS_MANAGER, RUNS_NODE), *LISTENS]


@pytest.mark.parametrize("wanted", ["stopped", "restarted", "absent"])
@pytest.mark.parametrize(
    ("files", "size"),
    [
        ([*NODES, NODE], "of a cluster of 3 nodes"),
        ([*NODES, content(DATABASE, None)], "of a cluster of an unknown number of nodes"),
        ([NODES[0], content(WATCHDOG, None)], "of a cluster of an unknown number of nodes"),
        ([content(CONFIG, "a: [")], "of a cluster of an unknown number of nodes"),
        ([NO_NODES], "of a cluster of an unknown number of nodes"),
    ],
    ids=["member", "no node file", "no list", "damaged", "files without nodes"],
)
def test_a_stop_of_a_member_is_refused_where_the_cluster_cannot_be_asked(
    files: list[Step], size: str, wanted: str
) -> None:
    """Whatever the files say: what counts is what runs."""
    must = wanted == "restarted" and files[0] not in (*NODES, NO_NODES)
    steps = [
        *RUNS[:3],
        *files,
        *REMOVABLE.get(wanted, ()),
        *([] if must else WITH_NODE),
        *([IS_THERE] if wanted == "restarted" and not must else []),
    ]
    with Scripted(*steps) as there, pytest.raises(EventStoreError) as refused:
        bring(there, wanted)
    if not must:  # that one is refused for its damaged file before
        assert size in str(refused.value)
        assert "not stopped" in str(refused.value)
    assert there.commands == []


@pytest.mark.parametrize("wanted", ["stopped", "restarted", "absent"])
@pytest.mark.parametrize("config", [CONFIG, None])
@pytest.mark.parametrize("override", [None, OVERRIDE])
@pytest.mark.parametrize(
    ("rows", "told"),
    [
        ([f"{MANAGER} 700 c:\\ES\\EventStore.ClusterNode.exe --config {DATABASE}"], "runs EventStore.ClusterNode.exe"),
        ([f'{MANAGER} 700 "c:\\my tools\\nssm.exe"', RUNS_NODE], r"runs nssm\.exe"),
        ([f"{MANAGER} 700 ", RUNS_NODE], "are not known"),
        (["5 4 c:\\x.exe"], "are not known"),
    ],
    ids=["a node", "a wrapper of a node", "hidden", "gone"],
)
def test_what_is_stopped_as_a_manager_has_to_be_one(
    rows: list[str], told: str, override: dict[str, t.Any] | None, config: str | None, wanted: str
) -> None:
    """``kind: manager`` for a node's service would else be a stop without nodes."""
    if wanted == "restarted" and config is None:
        return
    files = [NO_NODES] if config else []
    steps = [*RUNS[:3], *files, *REMOVABLE.get(wanted, ()), processes(*rows)]
    with Scripted(*steps) as there, pytest.raises(ServiceError, match=f"{told}.*Nothing was stopped"):
        bring(there, wanted, config=config, cluster=override)
    assert there.commands == []


def test_a_file_that_is_newer_than_the_node_does_not_tell_its_cluster_size() -> None:
    newer = content(DATABASE, "IntIp: 192.168.1.11\nExtIp: 192.168.1.11\nClusterSize: 1\n", "2026-11-23T09:00:00")
    steps = [*RUNS[:3], *NODES, newer, *WITH_NODE]
    with Scripted(*steps) as there, pytest.raises(ServiceError, match="an unknown number of nodes"):
        bring(there, "stopped")


def test_a_node_below_the_manager_counts_before_it_listens_and_whatever_its_name_is() -> None:
    for row, listens in (
        (RUNS_NODE, listening()),
        (f"{NODE_PID} {MANAGER} c:\\x\\Renamed.exe", LISTENS),
        (f"{NODE_PID} 801 c:\\x\\child.exe\0801 {MANAGER} cmd.exe", LISTENS),
    ):
        steps = [processes(RUNS_MANAGER, *row.split("\0")), *listens]
        with Scripted(*RUNS, *steps) as there, pytest.raises(ServiceError, match="not stopped"):
            bring(there, "stopped")
    other = f"{NODE_PID} 5 c:\\x\\EventStore.ClusterNode.exe"  # of another service
    with Scripted(*RUNS, processes(RUNS_MANAGER, other), *LISTENS, *STOP, *look("STOPPED", OFF)) as there:
        assert bring(there, "stopped")["changed"]


@pytest.mark.parametrize(("cluster", "node"), [(None, SINGLE), (OVERRIDE, NODE)])
def test_a_cluster_of_one_or_one_whose_name_was_typed_is_stopped(cluster: dict[str, t.Any] | None, node: Step) -> None:
    ends = [*STOP, *look("STOPPED", OFF), *listening()]
    with Scripted(*RUNS[:3], *NODES, node, *WITH_NODE, *ends) as there:
        assert bring(there, "stopped", cluster=cluster)["warnings"] == []


def test_nodes_that_outlive_their_manager_are_told(clock: list[float]) -> None:
    ends = [*STOP, *look("STOPPED", OFF), *again(listening("192.168.1.11:1112", pid=NODE_PID))]
    with Scripted(*RUNS[:3], *NODES, SINGLE, *WITH_NODE, *ends) as there:
        (told,) = bring(there, "stopped")["warnings"]
    assert f"still listen on 192.168.1.11:1112 (process {NODE_PID})" in told
    assert clock[0] >= 10


# -- removing ----------------------------------------------------------------------------------------------------------


def test_what_is_removed_is_gone_and_not_only_told_to_be() -> None:
    with Scripted(*FOUND, IS_THERE, UNINSTALL, *look("STOPPED"), *look(None)) as there:
        assert bring(there, "absent")["status"] == "not installed"
    with Scripted(state(None), NO_NODES) as there:
        assert not bring(there, "absent")["changed"]
    marked = {**GOOD, "DeleteFlag": "0x1"}
    for left, told in ((marked, "marked for deletion.*Close the Services window"), (GOOD, "and not marked")):
        steps = [*FOUND, IS_THERE, UNINSTALL, *again(look("STOPPED", left))]
        with Scripted(*steps) as there, pytest.raises(ServiceError, match=told):
            bring(there, "absent")
    with Scripted(*FOUND) as there, pytest.raises(ServiceError, match="executable is missing"):
        bring(there, "absent", executable=None)
    with Scripted(*look("STOPPED", marked), NO_NODES, state(None)) as there:  # nothing is run twice
        assert bring(there, "absent")["changed"]


# -- check mode, and what is refused -----------------------------------------------------------------------------------

STOPS = ["sc.exe config es start= disabled", "net.exe stop es"]


@pytest.mark.parametrize(
    ("wanted", "steps", "commands"),
    [
        ("started", [state(None), NO_NODES], [" ".join(INSTALL), *RECOVERS, "net.exe start es"]),
        ("restarted", [*RUNS, *ALONE], [*STOPS, "sc.exe config es start= delayed-auto", "net.exe start es"]),
        (
            "absent",
            [*RUNS, *ALONE],
            [*STOPS, f"{PROGRAM} uninstall -InstanceName es"],
        ),
    ],
)
def test_check_mode_tells_the_commands_and_runs_none(wanted: str, steps: list[Step], commands: list[str]) -> None:
    with Scripted(*steps, is_dry_run=True) as there:
        assert bring(there, wanted)["changed"]
        assert there.commands == commands


@pytest.mark.parametrize(
    ("given", "told"),
    [
        ({"kind": "database"}, "only under the service of a manager"),
        ({"provider": "systemd"}, "provider is systemd"),
        ({"arguments": ["-x"]}, "arguments"),
        ({"environment": {"A": "b"}}, "environment"),
        ({"user": "x"}, "user"),
        ({"group": "x"}, "group"),
        ({"upgrade": {"from": "3.3.0"}}, "upgrade"),
        ({"state": "reloaded"}, "a manager cannot reload"),
        ({"wrapper": "c:\\nssm.exe"}, "a manager is a service itself"),
    ],
)
def test_options_that_would_be_ignored_are_refused(given: dict[str, t.Any], told: str) -> None:
    service.refuse_unsupported(PARAMS)
    with pytest.raises(EventStoreError, match=told):
        service.refuse_unsupported({**PARAMS, **given})


def test_a_state_that_cannot_be_told_ends_it_before_anything_is_done() -> None:
    for answer in (ran(*services.query("es"), code=5), ran(*services.query("es"), out="STATE : 9 GONE")):
        with Scripted(answer) as there, pytest.raises(HostError, match="expected the state of a service"):
            bring(there, "absent")


# -- whole tasks, on a host that keeps its state -----------------------------------------------------------------------

STOPS, STARTS = ["claim", "disable es", "stop es"], ["enable es", "start es"]
STAGED = OPTIONS + b"ClusterSize: 1\n"
AS_MANAGER: dict[str, t.Any] = {"kind": "manager", "version": "3.4.0", "executable": PROGRAM, "config": CONFIG}


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> ServiceHost:
    made = ServiceHost(monkeypatch)
    made.add({PROGRAM: b"", CONFIG: b"EnableWatchdog: false\n", f"{FILE}.{NEW}": STAGED})
    return made


def run_task(host: ServiceHost, wanted: str, **params: t.Any) -> dict[str, t.Any]:
    given = {**TASK, "state": wanted, **params}
    service.refuse_unsupported(given)
    return bring(host, wanted, **given)


def upgrade(host: ServiceHost, *, revive: bool = True, **params: t.Any) -> dict[str, t.Any]:
    given = {"from": OLD, "executable": PROGRAMS[OLD], "files": [FILE], "revive": revive}
    return run_task(host, "restarted", **{"version": NEW, "executable": PROGRAMS[NEW], "upgrade": given, **params})


def test_a_node_can_reload_and_with_a_wrapper_be_of_any_version() -> None:
    service.refuse_unsupported({**TASK, "state": "reloaded", "version": "5.0.11", "wrapper": NSSM})


@pytest.mark.parametrize(
    ("before", "wanted", "events", "notes"),
    [
        ("RUNNING", "restarted", ["grant", *STOPS, *STARTS, "back"], ["let in", "running"]),
        ("STOPPED", "started", ["grant", "start es"], ["let in", "running"]),
        ("PAUSED", "started", ["grant", "continue es"], ["let in", "running"]),
        ("RUNNING", "started", ["grant"], ["stays in"]),
        ("RUNNING", "stopped", STOPS, []),
        ("RUNNING", "absent", [*STOPS, "delete es"], ["forgotten"]),
    ],
)
def test_the_steps_to_each_state(
    host: ServiceHost, before: str, wanted: str, events: list[str], notes: list[str]
) -> None:
    host.services["es"].state, host.permissions = before, {}
    result = run_task(host, wanted)
    assert (host.events, host.admission.notes, host.has_task) == (events, notes, wanted != "absent")
    assert ("seen" in result) is ("back" in events)
    assert result["status"] == {"stopped": "STOPPED", "absent": "not installed"}.get(wanted, "RUNNING")


def test_an_orphan_is_reported_and_its_notes_stay(host: ServiceHost) -> None:
    host.services, host.has_task = {}, False
    assert run_task(host, "absent")["warnings"] == run_task(host, "absent", config=None)["warnings"] == []
    host.listeners = {"10.0.0.1:2113": 9}
    assert "10.0.0.1:2113 (process 9)" in run_task(host, "absent")["warnings"][0]
    assert host.admission.notes == []


def test_no_second_node_is_started_beside_one_that_has_outlived_the_stop(host: ServiceHost) -> None:
    host.listeners, host.is_dry_run = {"10.0.0.1:2113": 800}, True
    assert run_task(host, "started")["warnings"] == run_task(host, "restarted")["warnings"] == []
    assert "running" not in host.admission.notes
    host.is_dry_run = False
    with pytest.raises(ServiceError, match="two nodes corrupt the same data"):
        run_task(host, "restarted")
    assert host.events == STOPS


def test_what_remains_of_a_node_is_found_by_its_process_or_its_address(
    host: ServiceHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    def listen() -> list[str]:
        host.listeners = {"10.0.0.1:2113": 9, "10.0.0.1:5000": 800, "10.0.0.1:80": 7}
        return []

    host.admission.has_operation = True
    monkeypatch.setattr(host.admission, "hold", listen)  # which comes between the first look and the stop
    (warning,) = run_task(host, "stopped")["warnings"]
    assert [address in warning for address in host.listeners] == [True, True, False]


@pytest.mark.parametrize(
    ("before", "is_dry_run", "events"),
    [
        ("RUNNING", False, ["disable es", "stop es", "aside", *STARTS]),
        ("STOPPED", False, ["aside", "start es"]),
        ("RUNNING", True, ["aside"]),
    ],
)
def test_data_go_aside_only_when_their_node_has_stopped(
    host: ServiceHost, before: str, is_dry_run: bool, events: list[str]
) -> None:
    host.services["es"].state, host.is_dry_run, host.admission.unfit = before, is_dry_run, ["d:\\db"]
    host.admission.may_discard = before == "STOPPED"
    run_task(host, "started")
    assert (host.events, "joined" in host.admission.notes) == (events, host.admission.may_discard)
    assert ("net.exe stop es" in host.commands) is ("stop es" in events)


@pytest.mark.parametrize(
    ("options", "params", "refusal"),
    [
        (OPTIONS + b"NodePort: 0\n", {}, "NodePort is 0"),
        (OPTIONS, {"config": "c:\\absent.yaml"}, "the configuration file is missing"),
        (OPTIONS, {"wrapper": "c:\\nssm.exe"}, "the wrapper .* does not exist"),
    ],
)
def test_a_node_that_could_not_start_again_is_not_stopped(
    host: ServiceHost, options: bytes, params: dict[str, str], refusal: str
) -> None:
    host.files[FILE] = options
    with pytest.raises(EventStoreError, match=refusal):
        run_task(host, "restarted", **params)
    assert host.events == []


def test_a_dry_run_does_not_miss_what_earlier_tasks_would_bring(host: ServiceHost) -> None:
    host.files, host.is_dry_run = {}, True
    assert run_task(host, "started", wrapper=NSSM)["answer"] == {}
    host.services = {}
    after = run_task(host, "started", wrapper=NSSM)["diff"]["after"]
    assert f"sc.exe create es start= disabled binpath= {NSSM}" in host.commands
    assert ["account of es" in after, "start mode of es" in after] == [True, True]


def test_a_missing_program_is_an_obstacle_to_a_hold_also_in_a_dry_run(host: ServiceHost) -> None:
    host.is_dry_run = host.admission.has_operation = True
    result = run_task(host, "stopped", executable="c:\\absent\\KurrentDB.exe")
    assert (len(host.admission.obstacles), result["restart_needed"]) == (1, [])
    run_task(host, "stopped", executable=None)
    assert host.admission.obstacles == []


def test_a_node_without_its_file_can_be_stopped(host: ServiceHost) -> None:
    del host.files[FILE]
    host.services["es"].account = "CONTOSO\\events"
    (warning,) = run_task(host, "stopped")["warnings"]
    assert (host.events, "not known from its files" in warning) == (STOPS, True)


@pytest.mark.parametrize(
    ("before", "enabled", "had_task", "mode", "has_task"),
    [
        (None, None, True, "delayed-auto", False),
        ("STOPPED", True, True, "delayed-auto", False),
        ("STOPPED", None, True, "disabled", True),
        ("RUNNING", None, False, "delayed-auto", True),
        ("RUNNING", True, True, "delayed-auto", True),
    ],
)
def test_an_installation_starts_nothing_and_leaves_a_stopped_node_disabled(
    host: ServiceHost, before: str | None, enabled: bool | None, had_task: bool, mode: str, has_task: bool
) -> None:
    host.services, host.has_task = {"es": Service(before, "disabled")} if before else {}, had_task
    result = run_task(host, "installed", executable=PROGRAMS[NEW], enabled=enabled)
    line = f"{PROGRAMS[OLD if before == 'RUNNING' else NEW]} --config={FILE}"
    assert (host.services["es"], host.has_task) == (Service(before or "STOPPED", mode, line), has_task)
    assert (result["answer"], bool(result["restart_needed"])) == ({}, before == "RUNNING")
    assert ("task es-restart" in str(result["diff"])) is (has_task != had_task)


@pytest.mark.parametrize(
    ("params", "events"),
    [
        ({}, ["create es", "config es", *STARTS]),
        (AS_MANAGER, ["install es", "start es"]),
        ({**AS_MANAGER, "writable": ["c:\\config"]}, ["install es", "grant", "start es"]),
        ({**AS_MANAGER, "user": "LocalSystem"}, ["install es", "config es", "start es"]),
        ({**AS_MANAGER, "enabled": False}, ["install es", *STARTS]),
    ],
)
def test_a_new_service_has_its_settings_before_it_starts(
    host: ServiceHost, params: dict[str, t.Any], events: list[str]
) -> None:
    host.services = {}
    run_task(host, "started", **params)
    assert host.events == events


def test_a_new_manager_does_not_start_before_its_data_and_its_files_are_ready(host: ServiceHost) -> None:
    host.services, host.admission.is_mirrored, host.admission.unfit = {}, True, ["d:\\db"]
    run_task(host, "started", **AS_MANAGER)
    host.services, host.admission.is_mirrored, host.admission.unfit = {}, False, []
    upgrade(host, **AS_MANAGER)
    assert host.events == ["install es", "aside", "start es", "install es", "disable es", *STARTS]


def test_a_manager_that_is_only_installed_does_not_start(host: ServiceHost) -> None:
    host.services = {}
    assert run_task(host, "installed", **AS_MANAGER)["status"] == "STOPPED"


def test_only_an_upgrade_requires_the_version_of_the_task(host: ServiceHost) -> None:
    assert run_task(host, "restarted", executable=PROGRAMS[NEW])["answer"]["version"] == NEW


def test_a_new_manager_gets_its_time_to_start(host: ServiceHost, clock: list[float]) -> None:
    host.services, host.starts = {}, ["START_PENDING"]
    with pytest.raises(ServiceError, match=r"(?s)it is START_PENDING.*Read its log and .*es_urlacl"):
        run_task(host, "started", **AS_MANAGER)
    assert clock[0] >= TASK["timeout"]


def test_a_service_that_windows_keeps_or_does_not_create_fails_the_task(
    host: ServiceHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.services = {"es": Service("STOPPED", is_deleted=True)}
    with pytest.raises(ServiceError, match="marked for deletion"):
        run_task(host, "absent")
    monkeypatch.setattr(service, "SEEN_TIMEOUT_S", 0)
    host.services, host.refused = {}, ["create es"]
    with pytest.raises(ServiceError, match=r"sc\.exe exited with 5"):
        run_task(host, "installed")


def test_a_slow_node_is_not_started_twice(host: ServiceHost) -> None:
    host.services["es"].state, host.silences = "STOPPED", 1
    run_task(host, "started")
    assert host.events == ["start es"]


@pytest.mark.parametrize(("wrapper", "failure"), [(NSSM, "again and again"), (None, "it is PAUSED and not RUNNING")])
def test_a_new_node_in_a_crash_loop_has_no_rollback(host: ServiceHost, wrapper: str | None, failure: str) -> None:
    host.services, host.starts = {}, ["PAUSED"] * 3
    with pytest.raises(ServiceError, match=failure):
        run_task(host, "started", wrapper=wrapper)
    assert "stop es" not in host.events


def test_a_node_that_needs_a_restart_need_not_answer_where_its_file_says(host: ServiceHost, clock: list[float]) -> None:
    host.silences = 99
    (warning,) = run_task(host, "started", executable=PROGRAMS[NEW])["warnings"]
    assert ("it must be restarted" in warning, clock, host.events) == (True, [0], [])


@pytest.mark.parametrize(
    ("options", "asked"),
    [
        (b"NodeIp: 10.0.0.2\nNodeHostAdvertiseAs: 10.0.0.1", "10.0.0.2:2113"),
        (b"NodeIp: 0.0.0.0\nNodeHostAdvertiseAs: 10.0.0.1\nAdvertiseHostToClientAs: public", "10.0.0.1:2113"),
        (b"NodeIp: 0.0.0.0\nNodeHostAdvertiseAs: 10.0.0.1\nNodePortAdvertiseAs: 443", "10.0.0.99:2113"),
    ],
)
def test_a_node_is_asked_at_an_address_of_its_host(host: ServiceHost, options: bytes, asked: str) -> None:
    host.files[FILE] = b"Insecure: true\n" + options
    assert run_task(host, "started")["answer"]["url"] == asked


def test_an_upgrade_exchanges_the_files_and_keeps_the_old_one(host: ServiceHost) -> None:
    host.is_dry_run = True
    assert upgrade(host)["changed"]
    assert host.changed == host.events == []
    host.is_dry_run, host.times[f"{FILE}.{NEW}"] = False, 2**31
    assert upgrade(host)["restart_needed"] == []
    assert host.events == [*STOPS, *STARTS, "back"]
    assert (host.files[FILE], host.files[f"{FILE}.{OLD}"], f"{FILE}.{NEW}" in host.files) == (STAGED, OPTIONS, False)


def test_an_upgrade_needs_only_the_staged_file_and_disables_a_node_that_has_exited(host: ServiceHost) -> None:
    del host.files[FILE]
    host.services["es"].state, host.is_dry_run = "STOPPED", True
    assert upgrade(host)["changed"]
    host.is_dry_run = False
    upgrade(host, upgrade={"from": NEW, "executable": None, "files": [FILE], "revive": True})
    assert (host.events, host.files[FILE]) == (["disable es", *STARTS], STAGED)


def test_no_file_is_exchanged_if_the_node_does_not_stop(host: ServiceHost) -> None:
    host.refused = ["stop es"]
    with pytest.raises(ServiceError, match="it is RUNNING and not STOPPED"):
        upgrade(host)
    assert host.changed == []


def test_an_upgrade_without_a_way_there_and_back_stops_nothing(host: ServiceHost) -> None:
    for version, refusal in ((OLD, "a rollback would be impossible"), (NEW, "does not exist")):
        del host.files[PROGRAMS[version]]
        with pytest.raises(ServiceError, match=refusal):
            upgrade(host)
    host.services["es"].line = "c:\\winsw.exe"
    with pytest.raises(ServiceError, match="it runs another program"):
        upgrade(host)
    assert host.events == []


def test_a_failed_upgrade_is_rolled_back_and_the_old_node_may_truncate_its_log(host: ServiceHost) -> None:
    host.starts = ["STOPPED"] * 5
    with pytest.raises(ServiceError, match=f"{OLD} runs again"):
        upgrade(host)
    assert (host.services["es"], host.files[FILE], host.files[f"{FILE}.{NEW}"]) == (Service(), OPTIONS, STAGED)
    assert host.events[-1] == "back"


def test_the_old_version_is_not_started_where_it_may_not_open_the_data(host: ServiceHost) -> None:
    del host.files[PROGRAMS[OLD]]
    host.add({"c:\\mislabelled\\KurrentDB.exe": b""})
    with pytest.raises(ServiceError, match=f"(?s)it answers as {OLD}.*It is stopped"):
        upgrade(host, revive=False, executable="c:\\mislabelled\\KurrentDB.exe")
    assert (host.events, host.files[FILE]) == ([*STOPS, *STARTS, "disable es", "stop es"], STAGED)


@pytest.mark.parametrize("failure", ["two nodes corrupt the same data", "the configuration file is missing"])
def test_a_rollback_stops_the_failed_node_and_starts_none_that_is_unsafe(
    host: ServiceHost, monkeypatch: pytest.MonkeyPatch, clock: list[float], failure: str
) -> None:
    def ask(_contact: object) -> None:
        host.listeners = {"10.0.0.1:2113": 800}
        if failure.endswith("missing"):
            host.listeners = {"10.0.0.1:5000": 800}
            del host.files[FILE]
        raise ServiceError("broken")

    monkeypatch.setattr(readiness, "ask", ask)
    with pytest.raises(EventStoreError, match=failure):
        run_task(host, "restarted", user="LocalSystem")
    assert host.events[-1] == "stop es"
    assert clock[0] > 0  # the end of the process was waited for


@pytest.mark.parametrize(
    ("params", "told"),
    [
        ({"user": "LocalSystem"}, "LocalSystem failed.*LocalService runs"),
        ({"wrapper": NSSM}, "exe failed.*plain service runs"),
    ],
)
def test_another_account_or_wrapper_that_fails_is_rolled_back(
    host: ServiceHost, params: dict[str, str], told: str
) -> None:
    host.starts = ["STOPPED"] * 3
    with pytest.raises(ServiceError, match=f"(?s){told} again"):
        run_task(host, "restarted", **params)
    assert dataclasses.replace(host.services["es"], line=host.services["es"].line.replace('"', "")) == Service()


def test_a_manager_that_exits_is_not_started_again(host: ServiceHost) -> None:
    host.services, host.starts = {"es": Service("STOPPED", line=PROGRAM)}, ["STOPPED"] * 2
    with pytest.raises(ServiceError, match="does not come back"):
        run_task(host, "started", **AS_MANAGER, user="LocalSystem")


def test_an_upgraded_node_has_the_clusters_time_to_tell_its_version(
    host: ServiceHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    answer = {"version": NEW}
    monkeypatch.setattr(readiness, "ask", MagicMock(side_effect=[answer, *[GossipError("slow")] * 5, answer]))
    assert upgrade(host, cluster={"name": "c", "owner": "me", "stall": 60})["changed"]


@pytest.mark.parametrize(
    "options",
    [OPTIONS + b"MaxAppendSize: 500000\n", OPTIONS.replace(b"NodeIp", b"ExtIp")],
    ids=["refused by the new version", "unknown to the new version"],
)
def test_a_rollback_reads_the_old_file_as_the_old_version_does(
    host: ServiceHost, monkeypatch: pytest.MonkeyPatch, options: bytes
) -> None:
    host.files[FILE], host.starts = options, ["STOPPED"] * 3
    monkeypatch.setattr(readiness, "ask", ask := MagicMock())
    with pytest.raises(ServiceError, match=r"24\.10\.6 runs again"):
        upgrade(host, upgrade={"from": "24.10.6", "executable": PROGRAMS[OLD], "files": [FILE], "revive": True})
    assert (host.services["es"], str(ask.call_args.args[0].endpoint)) == (Service(), "10.0.0.1:2113")


@pytest.mark.parametrize(("program", "told"), [(None, "executable is missing"), (PROGRAM, "does not exist")])
def test_a_manager_that_cannot_be_removed_is_not_stopped(
    monkeypatch: pytest.MonkeyPatch, program: str | None, told: str
) -> None:
    there = ServiceHost(monkeypatch)
    there.services["es"] = Service(line=PROGRAM)
    task = {**PARAMS, "state": "absent", "executable": program, "config": None}
    with pytest.raises(ServiceError, match=told):
        service.WindowsService(there, task).bring_to("absent", None)
    assert there.events == []


@pytest.mark.parametrize("is_changed", [False, True])
def test_an_unlisted_option_of_a_manager_does_not_prevent_its_restart(
    host: ServiceHost, monkeypatch: pytest.MonkeyPatch, is_changed: bool
) -> None:
    del host.services["es"]
    run_task(host, "started", **AS_MANAGER)
    host.files[CONFIG] += b"Defines: ORDERS\n"
    started = "2000-01-01T00:00:00" if is_changed else "2999-01-01T00:00:00"
    monkeypatch.setattr(ServiceHost, "_es_process", lambda *_filter: f"PROCESS:800 {started}")
    result = service.WindowsService(host, {**TASK, **AS_MANAGER, "state": "restarted"}).bring_to("restarted", None)
    assert (result["changed"], "does not know: Defines" in str(result.get("warnings"))) == (True, is_changed)


@pytest.mark.parametrize("is_dry_run", [False, True])
@pytest.mark.parametrize(("line", "is_refused"), [(b"StatsPeriodSecs: 60", True), (b"Xyzzy: 1", False)])
def test_a_misspelt_option_in_a_changed_file_prevents_a_restart(
    host: ServiceHost, monkeypatch: pytest.MonkeyPatch, line: bytes, is_refused: bool, is_dry_run: bool
) -> None:
    host.files[FILE], host.is_dry_run = OPTIONS + line, is_dry_run
    monkeypatch.setattr(ServiceHost, "_es_process", lambda *_filter: "PROCESS:800 2000-01-01T00:00:00")
    restart = service.WindowsService(host, {**TASK, "state": "restarted"})
    if is_refused:
        with pytest.raises(ServiceError, match=r"not stopped.*StatsPeriodSec\?.*cluster\.site.*\[cannot-start]"):
            restart.bring_to("restarted", None)
        assert host.events == []
    else:
        assert restart.bring_to("restarted", None)["changed"]
