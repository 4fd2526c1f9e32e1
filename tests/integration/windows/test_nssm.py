# SPDX-License-Identifier: GPL-3.0-or-later
"""One node below NSSM on the stand-in, without Ansible: its values, a crash loop, an upgrade, and rollbacks."""

from __future__ import annotations

import pathlib
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from tests.doubles.windows import registry, services
from tests.doubles.windows.wrappers import NSSM
from tests.integration.windows.test_registration import CONFIG, NEW, OLD, PROGRAMS, UPGRADE, Node
from tests.support.lab_site import wait_for

pytestmark = pytest.mark.slow  # the values alone: unit/module_utils/host/windows/test_windows_nssm.py

WRAPPER = "c:\\e s\\nssm-0123456789ab.exe"
KEY = f"{registry.SERVICES}es\\Parameters"


@pytest.fixture
def node(tmp_path: pathlib.Path) -> t.Iterator[Node]:
    made = Node(tmp_path, "127.0.182.11")
    made.machine.put(WRAPPER, NSSM)
    yield made
    services.end_all(made.machine)


def test_nssm_is_kept_as_planned_and_restarts_the_node(node: Node) -> None:
    with pytest.raises(ServiceError, match=r"nssm-gone\.exe does not exist"):
        node.bring("started", wrapper="c:\\nssm-gone.exe")
    assert node.bring("started", wrapper=WRAPPER, check=True)["changed"]
    assert node.machine.read("services") == {}
    node.bring("started", wrapper=WRAPPER)
    values = {"Application": PROGRAMS[OLD], "AppParameters": f'--config="{CONFIG}"', "AppDirectory": f"c:\\e s\\{OLD}"}
    values |= {"AppStopMethodConsole": 60000, "AppRestartDelay": 5000}  # type: ignore[dict-item] # two types
    assert (registry.read(node.machine, KEY), node.service["image"]) == (values, f'"{WRAPPER}"')
    assert (registry.read(node.machine, f"{KEY}\\AppExit"), node.machine.read("tasks")) == ({"": "Restart"}, {})
    again = node.bring("started", wrapper=WRAPPER)
    assert (again["changed"], again["restart_needed"], again["warnings"]) == (False, [], [])
    registry.write(node.machine, f"{KEY}\\AppExit", {"": "Exit"})
    assert node.bring("started", wrapper=WRAPPER)["changed"]
    assert registry.read(node.machine, f"{KEY}\\AppExit") == {"": "Restart"}
    services.wrapped(node.machine)[0][0].kill()
    wait_for(lambda: services.state(node.service) == services.PAUSED)
    node.bring("started", wrapper=WRAPPER)
    assert node.version == OLD
    node.bring("absent", wrapper=WRAPPER)
    assert (node.version, node.machine.read("services"), node.machine.read("registry")) == ("", {}, {})


def test_a_crash_loop_fails_an_upgrade_at_once_and_is_rolled_back(node: Node) -> None:
    node.bring("started", wrapper=WRAPPER)
    node.set(fails_in=NEW)
    with pytest.raises(ServiceError, match=f"(?s){NEW} failed: .*again and again.*{OLD} runs again"):
        node.bring("restarted", NEW, wrapper=WRAPPER, upgrade=UPGRADE, timeout=600)
    assert (node.version, registry.read(node.machine, KEY)["Application"]) == (OLD, PROGRAMS[OLD])
    node.set()
    assert node.bring("restarted", NEW, wrapper=WRAPPER, upgrade=UPGRADE)["restart_needed"] == []
    assert (node.version, node.service["image"]) == (NEW, f'"{WRAPPER}"')


def test_a_restart_adds_or_drops_nssm_and_goes_back_if_the_node_fails(node: Node) -> None:
    node.bring("started")
    plain = node.service["image"]
    (reason,) = node.bring("started", wrapper=WRAPPER)["restart_needed"]
    assert ("started with no wrapper" in reason, node.service["image"]) == (True, plain)
    node.set(fails_in="es")
    with pytest.raises(ServiceError, match="the plain service runs again"):
        node.bring("restarted", wrapper=WRAPPER)
    assert (node.version, node.service["image"]) == (OLD, plain)
    node.set()
    node.bring("restarted", wrapper=WRAPPER)
    assert (node.service["image"], node.machine.read("tasks")) == (f'"{WRAPPER}"', {})
    assert node.bring("restarted")["restart_needed"] == []
    assert (node.version, node.service["image"], list(node.machine.read("tasks"))) == (OLD, plain, ["es-restart"])
