# SPDX-License-Identifier: GPL-3.0-or-later
"""Only the connections of a stopping node's closed HTTP port are reset. No program runs."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs, programs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.clients import Clients


@pytest.mark.parametrize(
    ("host", "selected"),
    [
        ("10.0.0.1", "state established ( src 10.0.0.1:2113"),
        ("0.0.0.0", "--ipv4 state established ( sport = :2113"),
        ("::", "state established ( sport = :2113"),
    ],
)
def test_connections_are_reset_once_between_the_close_and_the_exit(
    monkeypatch: pytest.MonkeyPatch, host: str, selected: str
) -> None:
    listening, commands = [(7, Endpoint(host, 2113)), (7, Endpoint(host, 1112))], []
    monkeypatch.setattr(procfs, "listening", lambda _pids: listening)
    monkeypatch.setattr(programs, "said", lambda *words: commands.append(" ".join(words)))
    effective = layers.effective(option_set("database", "24.10.4"), file="Insecure: true")
    clients, exited, unknown = Clients([7], effective), Clients([7], effective), Clients([7], None)
    clients.release([7])
    listening.clear()
    exited.release([])
    unknown.release([7])
    assert commands == []
    clients.release([7])
    clients.release([7])
    assert commands == [f"ss --kill --tcp --numeric {selected} and dport > :1023 )"]
