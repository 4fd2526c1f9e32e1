# SPDX-License-Identifier: GPL-3.0-or-later
"""A node of a Windows host moves between two services: never to other data or another version, and never in both."""

from __future__ import annotations

import types
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import foreign, nssm
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import replacement, search, servers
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

RECORD, WRITER = f"{FILE}.replaced", "d:\\db\\writer.chk"
REPLACED = foreign.Replaced("old", "manual", PROGRAMS[OLD], "D:/DB", "")


class Host(ServiceHost):
    """The service "old" runs ``node``. ``checks``: for each check of the data, whether the node counted as stopped."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__(monkeypatch)
        self.services, self.has_task, self.checks = {"old": Service(mode="demand", line=NSSM)}, False, list[bool]()
        self.node: t.Any = types.SimpleNamespace(
            options={"Db": "D:/DB"},
            version=OLD,
            start=types.SimpleNamespace(program=PROGRAMS[OLD]),
            effective=servers.parse_options("database", OLD, OPTIONS.decode(), FILE),
        )
        machine = types.SimpleNamespace(
            find_node=lambda _name: self.node, find_held_endpoints=lambda _node: frozenset()
        )
        monkeypatch.setattr(search, "Machine", lambda _host: machine)
        monkeypatch.setattr(
            replacement, "refuse_foreign_start", lambda *_given, is_stopped: self.checks.append(is_stopped)
        )

    def set_taken_over(self, state: str = "RUNNING", **record: str) -> None:
        self.services, self.has_task = {"old": Service("STOPPED", "disabled", NSSM), "es": Service(state)}, True
        self.files[RECORD] = foreign.format_record(REPLACED._replace(**{"data": "d:\\db", **record}))

    def exchange(self, state: str, **params: t.Any) -> dict[str, t.Any]:
        return replacement.Replacement(self, {**TASK, "state": state, "replaces": "old", **params}).bring_to(
            state, None
        )

    def refuse(self, state: str, text: str, **params: t.Any) -> None:
        with pytest.raises(EventStoreError, match=text):
            self.exchange(state, **params)
        assert self.events == self.changed == []

    def list_active(self) -> list[tuple[str, str, str]]:
        """List the services that run, or that could be started."""
        found = [(name, service.state, service.mode) for name, service in self.services.items()]
        return [row for row in found if row[1:] != ("STOPPED", "disabled")]


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(monkeypatch)


def test_the_old_service_is_disabled_and_stopped_before_the_new_one_is_enabled(host: Host) -> None:
    host.permissions = {}
    assert "old runs the node" in host.exchange("started")["diff"]["after"]
    assert not host.exchange("started")["changed"]
    assert (
        ", ".join(host.events) == "create es, config es, grant, claim, disable old, stop old, enable es, start es, back"
    )
    assert [stop.nodes for stop in host.stops] == [({Endpoint("10.0.0.1", 2113)},)]
    assert (foreign.parse_record(host.files[RECORD], where=RECORD), host.checks) == (REPLACED, [False])


@pytest.mark.parametrize(
    ("state", "first"), [("RUNNING", ["claim", "disable es", "stop es"]), ("STOPPED", ["disable es"])]
)
def test_the_old_service_gets_its_node_and_its_start_mode_back(host: Host, state: str, first: list[str]) -> None:
    host.set_taken_over(state)
    assert "start mode of old" in host.exchange("stopped")["diff"]["after"]
    assert host.events == [*first, "enable old", "start old", "back"]
    assert (host.list_active(), host.has_task) == ([("old", "RUNNING", "demand")], False)
    assert (host.checks, bool(host.stops[0].nodes)) == ([state == "STOPPED"], state == "RUNNING")
    host.has_task = True
    host.exchange("stopped")
    assert (host.has_task, host.events.count("start old")) == (False, 1)


def test_a_dry_run_changes_nothing_and_needs_no_file_yet(host: Host) -> None:
    host.is_dry_run = True
    assert host.exchange("started", config="c:\\config\\absent.yaml")["changed"]
    host.set_taken_over()
    assert host.exchange("stopped")["changed"]
    assert host.events == host.changed == []


def test_a_task_that_names_no_node_or_no_other_service_is_refused(host: Host) -> None:
    host.refuse("restarted", "only a service for a database node")
    for params in ({"kind": "manager"}, {"config": None}, {"executable": None}):
        host.refuse("started", "only a service for a database node", **params)
    host.refuse("started", "there is no other service", replaces="absent")
    host.refuse("started", "there is no other service", name="OLD")
    host.services["es"] = Service()
    host.refuse("started", "it runs, and so does old")


def test_a_take_over_that_would_not_continue_the_same_node_stops_nothing(host: Host) -> None:
    host.services["es"] = Service("STOPPED")
    host.refuse("started", f"es would start {NEW}", version=NEW)
    host.refuse("started", "the program .* does not exist", executable="c:\\absent.exe")
    host.refuse("started", "the wrapper .* does not exist", wrapper="c:\\absent.exe")
    host.node.options["Db"] = "d:\\other"
    host.refuse("started", r"database\.yaml: the node has its data in d:\\other")
    host.answers["EsProbeWriter"] = "OK"
    host.refuse("started", "no process has a database open")
    host.node = None
    host.refuse("started", "no node was found below it")


@pytest.mark.parametrize(
    "failure", ["it is RUNNING and not STOPPED", "still has the database", "are in use", "exited with 5"]
)
def test_no_node_is_started_while_the_old_one_runs_or_could_come_back(host: Host, failure: str) -> None:
    host.services["es"] = Service("STOPPED")
    if failure == "still has the database":
        host.errors["EsProbeWriter", "D:/DB\\writer.chk"] = 32
    elif failure == "are in use":
        host.listeners = {"10.0.0.1:2113": 9}
    else:
        host.refused = ["disable old"] * 2 if failure == "exited with 5" else ["stop old"]
    with pytest.raises(EventStoreError, match=failure):
        host.exchange("started")
    assert ("start es" in host.events, host.services["es"].mode, RECORD in host.files) == (False, "disabled", True)


@pytest.mark.parametrize(("has_record", "mode"), [(True, "demand"), (False, "auto")])
def test_a_failed_take_over_enables_the_old_service_also_after_a_killed_run(
    host: Host, has_record: bool, mode: str
) -> None:
    host.services["old"].mode = "disabled"
    host.add({RECORD: foreign.format_record(REPLACED)} if has_record else {})
    with pytest.raises(ServiceError, match=f"(?s)it answers as {NEW}.*old runs again"):
        host.exchange("started", executable=PROGRAMS[NEW])
    assert (host.list_active(), host.has_task) == ([("old", "RUNNING", mode)], False)


@pytest.mark.parametrize(("state", "failure"), [("STOPPED", "the service is STOPPED"), ("START_PENDING", "no answer")])
def test_the_node_comes_back_if_the_old_service_fails(host: Host, state: str, failure: str) -> None:
    host.set_taken_over()
    host.starts = [state]
    with pytest.raises(ServiceError, match=f"(?s){failure}.*es runs again"):
        host.exchange("stopped")
    assert (host.list_active(), host.has_task) == ([("es", "RUNNING", "delayed-auto")], True)


def test_an_interrupted_take_over_is_finished(host: Host) -> None:
    host.set_taken_over("STOPPED")
    host.services["old"].mode = "auto"
    host.exchange("started")
    assert (host.events, host.checks) == (["disable old", "start es"], [True])
    host.services["old"].mode = "unknown"
    assert not host.exchange("started")["changed"]


def test_a_stopped_node_is_not_started_without_its_data_its_file_or_the_record(host: Host) -> None:
    host.set_taken_over("STOPPED")
    host.services["old"].mode = "auto"
    del host.files[FILE]
    host.refuse("started", "the configuration file is missing")
    host.files[FILE] = OPTIONS.replace(b"d:\\db", b"d:\\empty")
    host.refuse("started", "empty has no database")
    host.files[FILE] = OPTIONS
    del host.files[WRITER]
    host.refuse("stopped", "which has no database now")
    host.files[FILE] = OPTIONS + b"MemDb: true\n"
    host.refuse("started", "has no database")
    host.set_taken_over("STOPPED", service="another")
    host.refuse("started", "no take-over from old has begun")
    del host.files[RECORD]
    host.refuse("stopped", "no take-over from old has begun")


def test_the_old_service_gets_no_data_of_another_version_or_in_another_place(host: Host) -> None:
    host.set_taken_over(data="d:\\former")
    host.refuse("stopped", r"old: the node has its data in d:\\db")
    host.set_taken_over(index_directory="d:\\former")
    host.refuse("stopped", r"the node has its index in d:\\db\\index")
    host.set_taken_over(program="c:\\absent.exe")
    host.refuse("stopped", "does not tell its version")
    host.set_taken_over()
    host.services["es"].line = PROGRAMS[NEW]
    host.refuse("stopped", f"old would start {OLD}")
    host.services["es"].line = "c:\\unversioned\\KurrentDB.exe"
    host.registry[nssm.locate_parameters("old")] = {"Application": PROGRAMS[NEW]}
    host.refuse("stopped", f"old would start {NEW}")


def test_the_old_service_is_not_started_beside_a_node_that_has_outlived_the_stop(host: Host) -> None:
    host.set_taken_over()
    host.listeners = {"10.0.0.1:2113": 800}
    with pytest.raises(ServiceError, match="two nodes corrupt the same data"):
        host.exchange("stopped")
    assert host.list_active() == []


def test_a_node_in_memory_moves_without_a_database(host: Host) -> None:
    del host.files[WRITER]
    host.files[FILE], host.node.options["MemDb"] = OPTIONS + b"MemDb: true\n", True
    for state in ("started", "started", "stopped"):
        assert host.exchange(state)["changed"]
        host.services["es"].state = "STOPPED"


def test_a_program_without_a_stated_version_runs_only_if_it_is_protected(host: Host) -> None:
    host.set_taken_over()
    host.answers["EsVersion"] = "VERSION:0.0.0.0"
    host.permissions[f"c:\\es\\{OLD}"] = "D:(A;OICI;FA;;;LS)"
    host.refuse("stopped", "other accounts than administrators can change it")
    host.permissions[f"c:\\es\\{OLD}"] = "D:(A;OICI;FA;;;BA)"
    host.exchange("stopped")
    assert host.events[0] == "--version --disable-log-file"
