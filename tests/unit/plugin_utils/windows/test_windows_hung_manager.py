# SPDX-License-Identifier: GPL-3.0-or-later
"""A manager that neither stops nor answers is ended by force, but only while its stop is still safe."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import answers, services
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.admission import Admission
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import admission, guard
from tests.unit.plugin_utils.windows.scripted import Scripted, ran
from tests.unit.plugin_utils.windows.test_windows_service import ALONE, DISABLE, ENABLE, MANAGER, OFF, RUNS, bring, look

IGNORED = ran(*services.stop("es"), out="2186", code=2)
KILL = ran("taskkill.exe", "/F", "/T", "/PID", str(MANAGER))


@pytest.fixture(autouse=True)
def _hangs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(readiness, "ask", mock.Mock(side_effect=GossipError("no answer")))
    monkeypatch.setattr(admission.WindowsNodeFiles, "look", lambda _self, _occasion: [])


@pytest.mark.parametrize("stays", ["RUNNING", "STOP_PENDING"])
def test_a_hung_manager_is_ended_with_its_nodes(stays: str) -> None:
    with Scripted(*RUNS, *ALONE, DISABLE, IGNORED, *look(stays, pid=MANAGER), KILL, *look("STOPPED", OFF)) as there:
        assert bring(there, "stopped", timeout=0)["status"] == "STOPPED"


def test_it_runs_on_if_the_cluster_has_come_to_need_its_node(monkeypatch: pytest.MonkeyPatch) -> None:
    permitted: t.Any = mock.MagicMock(guard.Claimed, is_confirmed=True)
    permitted.send.side_effect = [answers.Ran(2, "2186"), ServiceError("another node is down")]
    monkeypatch.setattr(guard, "permit", lambda *_given, **_how: mock.MagicMock(__enter__=lambda _self: permitted))
    monkeypatch.setattr(Admission, "permit_unstopped", lambda _self: None)  # as if it ran a node
    with (
        Scripted(*RUNS, *ALONE, *look("RUNNING", pid=MANAGER), ENABLE) as there,
        pytest.raises(ServiceError, match="another node is down"),
    ):
        bring(there, "stopped", timeout=0)
