# SPDX-License-Identifier: GPL-3.0-or-later
"""A restart by a playbook disables the service for a moment, and must give it its start type back."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.service import WindowsService
from tests.unit.plugin_utils.windows.with_services import TASK, ServiceHost


@pytest.mark.parametrize(("mode", "enabled"), [("auto", None), ("delayed-auto", None), ("demand", False)])
def test_a_restart_keeps_the_start_type(monkeypatch: pytest.MonkeyPatch, mode: str, enabled: bool | None) -> None:
    host = ServiceHost(monkeypatch)
    host.services["es"].mode = mode
    WindowsService(host, {**TASK, "state": "restarted", "enabled": enabled}).bring_to("restarted", None)
    assert {"stop es", "start es"} <= set(host.events)
    assert host.services["es"].mode == mode
