# SPDX-License-Identifier: GPL-3.0-or-later
"""The first restart of a manager that was set up by hand compares Db with the database that its node has open."""

from __future__ import annotations

import json
import os
import shutil
import urllib.request
import uuid

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.task import ARGUMENTS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import installed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.service import WindowsService
from tests.doubles.service_tasks import make_task
from tests.doubles.windows import registry, services, software
from tests.doubles.windows.machine import Machine
from tests.integration.windows import by_hand
from tests.integration.windows.direct import Direct

IP = "127.0.242.21"
DEFAULT = f"{by_hand.HOME}\\data"
TASK = {**{name: spec.get("default") for name, spec in ARGUMENTS.items()}, "name": by_hand.NAME, "state": "restarted"}


@pytest.fixture(scope="module", params=["d:\\es-data", None], ids=["given", "default"])
def running(request, tmp_path_factory):
    """A machine whose single node has an event, and the option Db with which it runs."""
    machine = Machine(tmp_path_factory.mktemp("machine"), "CD")
    by_hand.install(machine, IP, [IP], Db=request.param)
    try:
        services.start(machine, by_hand.NAME)
        by_hand.await_cluster([IP])
        body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "made", "data": {}}]).encode()
        headers = {"Content-Type": "application/vnd.eventstore.events+json"}
        urllib.request.urlopen(urllib.request.Request(f"http://{IP}:2113/streams/a", body, headers), timeout=30).close()
        yield machine, request.param
    finally:
        services.end_all(machine)


def restart(machine, change="", variables=None, line=""):
    """Restart in check mode, with more options in the node's file, the system's variables or the watchdog file."""
    files = {path: machine.get(path) for path in (by_hand.NODE_FILE, by_hand.WATCHDOG_FILE)}
    written = {path: machine.path(path).stat().st_mtime for path in files}
    machine.put(by_hand.NODE_FILE, files[by_hand.NODE_FILE].replace(b"Db: d:\\es-data\r\n", b"") + change.encode())
    machine.put(by_hand.WATCHDOG_FILE, f"# --config {by_hand.NODE_FILE} {line}".encode())
    registry.write(machine, registry.VARIABLES, variables or {})
    try:
        return installed.run(Direct(machine).host(is_dry_run=True), {**TASK, "cluster": {"override": by_hand.NAME}})
    finally:
        machine.write("registry", {})
        for path, content in files.items():
            machine.put(path, content)
            os.utime(machine.path(path), (written[path],) * 2)  # else later tests find them changed since the start


def test_another_spelling_of_the_same_directory_is_accepted(running):
    machine, db = running
    assert restart(machine, f"Db: {db.upper()}/" if db else "")["changed"]


@pytest.mark.parametrize(
    "change",
    [
        {"change": "Db: d:\\esdata"},
        {"variables": {"EVENTSTORE_DB": "d:\\esdata"}},
        {"line": "--db d:\\esdata"},
    ],
)
def test_another_directory_is_refused(running, change):
    machine, db = running
    with pytest.raises(EventStoreError, match="esdata") as refused:
        restart(machine, **change)
    assert list(refused.value.codes) == ["data-left-behind"]
    assert ("has no database open there" if db else f"they are in {DEFAULT}") in str(refused.value)


def test_a_node_that_would_keep_its_data_in_memory_is_refused(running):
    machine, db = running
    with pytest.raises(EventStoreError, match="MemDb is true"):
        restart(machine, f"MemDb: true\nDb: {db or DEFAULT}")


def test_a_copy_is_accepted_and_causes_a_warning_if_the_original_is_not_found(running):
    machine, db = running
    machine.make_directory("d:\\copy")
    shutil.copytree(machine.path(db or DEFAULT), machine.path("d:\\copy"), dirs_exist_ok=True)
    result = restart(machine, "Db: d:\\copy")
    is_doubted = any("complete copy" in warning for warning in result.get("warnings", ()))
    assert (result["changed"], is_doubted) == (True, bool(db))


def test_turning_memdb_off_causes_a_warning_unless_an_open_database_is_found(running):
    """A node in memory cannot be told from one whose directory is not known."""
    machine, db = running
    if db:
        assert "MemDb" in " ".join(restart(machine, "MemDb: false\nDb: d:\\new")["warnings"])
    else:
        with pytest.raises(EventStoreError, match="would be left behind"):
            restart(machine, "MemDb: false\nDb: d:\\new")


def test_a_program_in_another_directory_does_not_leave_the_default_db_behind(
    running: tuple[Machine, str | None],
) -> None:
    (machine, db), home = running, "c:\\EventStore\\3.4.0"
    machine.make_directory(home)
    for program in software.NAMES:
        machine.put(f"{home}\\{program}", b"3.4.0")
    params = {**TASK, "kind": "manager", "version": "3.4.0", "config": f"{by_hand.CONFIG}\\manager.yaml"}
    params |= {"executable": f"{home}\\{software.NAMES[1]}", "redefine": ["all"], "writable": []}
    service = WindowsService(Direct(machine).host(is_dry_run=True), make_task(params))
    if db:
        assert service.bring_to("restarted", None)["changed"]
    else:
        with pytest.raises(EventStoreError, match="would be left behind") as refused:
            service.bring_to("restarted", None)
        assert f"they are in {DEFAULT}" in str(refused.value)
