# SPDX-License-Identifier: GPL-3.0-or-later
"""Installed units that the collection has never started, and that share a file. No process runs."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import installed_control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import (
    foreign_services,
    foreign_unit,
    unit_name,
)

CONFIG = "/etc/eventstore/eventstore.conf"
UNITS = {1: "es@a.service", 2: "es@b.service", 3: "cron.service", 4: ""}


@pytest.fixture(autouse=True)
def _nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(procfs, "unit", UNITS.get)
    monkeypatch.setattr(foreign_services, "nodes", lambda: list(UNITS))
    monkeypatch.setattr(process_tree, "find_with_config", lambda _paths: list(UNITS))
    monkeypatch.setattr(process_tree, "find_config_file", lambda _pid: CONFIG)
    monkeypatch.setattr(foreign_unit, "explain_sharing", lambda unit, _pid: "it is cron" * (unit == "cron.service"))


def test_the_node_of_another_unit_is_no_orphan_to_be_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(installed_control, "InstalledProvider", lambda _definition: None)
    files = {"options": option_set("database", "24.10.14"), "config": CONFIG, "effective": None}
    node = installed_control.InstalledNode(Definition("es@a", "database"), SimpleNamespace(start=None), None, **files)
    assert node.find_with_same_files() == [1, 3, 4]


def test_another_instance_of_a_template_is_another_node() -> None:
    unit_name.refuse_wrong("es@c", CONFIG)
    with pytest.raises(ServiceError, match="Set name: es@a"):
        unit_name.refuse_wrong("eventstore", CONFIG)


def test_a_former_unit_may_be_kept_off_only_beside_a_unit_of_the_collection(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(ServiceError, match="Set name"):  # that node would be stopped as an orphan
        unit_name.refuse_wrong("eventstore", CONFIG, retires=True)
    monkeypatch.setattr(unit_name.systemd, "find_installed_service", lambda _pid: "es")
    unit_name.refuse_wrong("eventstore", CONFIG, retires=True)
    with pytest.raises(ServiceError, match="Set name"):
        unit_name.refuse_wrong("eventstore", CONFIG)
