# SPDX-License-Identifier: GPL-3.0-or-later
"""One node moves between a foreign service and the collection's, without Ansible: the refusals and the rollbacks."""

from __future__ import annotations

import pathlib
import shutil
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient
from ansible_collections.eventstore.cluster.plugins.module_utils.service.task import ARGUMENTS
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import preflight, search
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.replacement import Replacement
from tests.doubles.database import Database
from tests.doubles.service_tasks import make_client
from tests.doubles.windows import registry, services
from tests.doubles.windows.wrappers import NSSM
from tests.integration.windows.test_registration import CONFIG, DATA, NEW, OLD, PROGRAMS, Node
from tests.support.lab_site import wait_for

pytestmark = pytest.mark.slow  # the decisions alone: unit/module_utils/deploy/plan/test_on_windows.py

IP, OTHER = "127.0.188.11", "Event Store"
KEY = f"{registry.SERVICES}{OTHER}\\Parameters"


@pytest.fixture
def node(tmp_path: pathlib.Path) -> t.Iterator[Node]:
    made = Node(tmp_path, IP)
    made.machine.put("c:\\nssm.exe", NSSM)
    made.machine.put("d:\\old.yaml", made.machine.get(CONFIG).decode().encode("utf-16"))
    services.install(made.machine, OTHER, "c:\\nssm.exe", "", "", "LocalSystem")
    registry.write(made.machine, KEY, {"Application": PROGRAMS[OLD], "AppParameters": "--config d:\\old.yaml"})
    services.start(made.machine, OTHER)
    wait_for(lambda: made.version)
    yield made
    services.end_all(made.machine)


def connect(node: Node, *, check: bool = False) -> WindowsHost:
    return WindowsHost(t.cast("t.Any", node), "one", check)


def exchange(
    node: Node, state: str, version: str = OLD, *, check: bool = False, cluster: ClusterClient | None = None
) -> bool:
    params = {name: spec.get("default") for name, spec in ARGUMENTS.items()}
    params |= {"name": "es", "kind": "database", "state": state, "version": version, "config": CONFIG}
    params |= {"executable": PROGRAMS[version], "replaces": OTHER}
    return bool(Replacement(connect(node, check=check), params).bring_to(state, cluster)["changed"])


def list_enabled(node: Node) -> list[str]:
    return [name for name, found in node.machine.read("services").items() if found["start"] != services.OFF]


def test_other_data_or_another_version_are_refused_before_the_stop(node: Node) -> None:
    (found,) = search.find_servers(connect(node), IP, anywhere=False)["servers"]
    assert (found["service"], found["version"], found["data"], found["file"]) == (OTHER, OLD, DATA, "d:\\old.yaml")
    before = node.machine.read("services")
    assert exchange(node, "started", check=True)
    with pytest.raises(ServiceError, match=f"the node runs {OLD}, and es would start {NEW}"):
        exchange(node, "started", NEW)
    node.machine.put(CONFIG, node.machine.get(CONFIG).replace(b"d:\\data", b"d:\\log"))
    with pytest.raises(ServiceError, match="Set eventstore_data_dir"):
        exchange(node, "started")
    node.machine.put("d:\\old.yaml", node.machine.get(CONFIG))  # which the node has not read
    with pytest.raises(ServiceError, match="no process has a database open"):
        exchange(node, "started")
    assert node.machine.read("services") == before
    services.stop(node.machine, OTHER)
    with pytest.raises(ServiceError, match="no take-over from Event Store has begun"):
        exchange(node, "started")
    assert [problem.code for problem in preflight._check_stopped_services(connect(node))] == ["packaged-data"]


def test_a_failed_start_goes_back_in_both_directions_and_an_interrupted_one_is_finished(node: Node) -> None:
    node.set(start_fails="es")
    with pytest.raises(ServiceError, match=f"(?s)es failed: .*{OTHER} runs again"):
        exchange(node, "started")
    assert (list_enabled(node), node.version) == ([OTHER], OLD)
    node.set()
    services.stop(node.machine, OTHER)  # as a run that is killed after the stop leaves it
    assert [exchange(node, "started") for _run in range(2)] == [True, False]
    assert (list_enabled(node), node.version) == (["es"], OLD)
    registry.write(node.machine, KEY, {"Application": PROGRAMS[NEW]})
    with pytest.raises(ServiceError, match=f"{OTHER} would start {NEW}"):
        exchange(node, "stopped")
    registry.write(node.machine, KEY, {"Application": PROGRAMS[OLD]})
    node.set(start_fails=OTHER)
    with pytest.raises(ServiceError, match=f"(?s){OTHER} failed: .*es runs again"):
        exchange(node, "stopped")
    assert (list_enabled(node), node.version) == (["es"], OLD)
    node.set()
    assert [exchange(node, "stopped") for _run in range(2)] == [True, False]
    assert (list_enabled(node), node.version, node.machine.read("tasks")) == ([OTHER], OLD, {})


def test_a_held_node_and_data_that_are_not_whole_or_not_the_clusters_are_not_exchanged(node: Node) -> None:
    def refuse(state: str, text: str, cluster: ClusterClient | None = None) -> None:
        before = node.machine.read("services")
        with pytest.raises(ServiceError, match=text):
            exchange(node, state, cluster=cluster)
        assert node.machine.read("services") == before

    hold, data = node.machine.path(f"{CONFIG}.hold"), node.machine.path(DATA)
    held = '{"operation": "restore", "owner": "me", "since": "now"}'
    hold.write_text(held)
    refuse("started", "held by playbook restore")
    hold.unlink()
    exchange(node, "started")
    services.stop(node.machine, "es")
    hold.write_text(held)
    for state in ("started", "stopped"):
        refuse(state, "held by playbook restore")
    hold.unlink()
    shutil.rmtree(data)
    Database(data).write(100)
    endpoints = [{"name": f"es{number}/database", "address": f"{IP}:{number}"} for number in (1, 3)]
    restored = {endpoint["name"]: "/restored@then" for endpoint in endpoints}
    refuse("stopped", "one from before a restore", make_client({"name": "c", "endpoints": endpoints, "data": restored}))
    (data / "writer.chk").unlink()
    refuse("stopped", "has no database")
    for name in (".restore-", "before-restore-"):
        (data / f"{name}20260101T000000Z").mkdir()
    refuse("stopped", "a restore or repair was interrupted")
