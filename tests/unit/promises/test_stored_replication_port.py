# SPDX-License-Identifier: GPL-3.0-or-later
"""The unit that 3.0.0 has stored for the firewall of the replication port is opened."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.replication_port.reading import read_table
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd


def test_the_unit_tells_its_ports_and_whom_it_admits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "UNITS", Path(__file__).parent / "stored/3.0.0/replication-port")
    assert read_table("es-orders")[0] == ("es-orders", ["10.0.0.1:1112"], ["10.0.0.1", "10.0.0.2", "fd00::/64"])
