# SPDX-License-Identifier: GPL-3.0-or-later
"""The units that releases have stored for the firewall of the replication port are opened, and still count."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.replication_port.reading import read_table
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd


@pytest.mark.parametrize("release", ["3.0.0", "4.0.0"])
def test_the_unit_tells_its_ports_and_whom_it_admits(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, release: str
) -> None:
    shutil.copytree(Path(__file__).parent / f"stored/{release}/replication-port", tmp_path, dirs_exist_ok=True)
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    table, text = read_table("es-orders")
    assert table == ("es-orders", ["10.0.0.1:1112"], ["10.0.0.1", "10.0.0.2", "fd00::/64"])
    assert text
    assert not table.loader.runs_at_boot(text)

    (tmp_path / "multi-user.target.wants").mkdir()
    (tmp_path / "multi-user.target.wants/firewall-es-orders.service").touch()
    assert table.loader.runs_at_boot(text)
    assert not table._replace(sources=["10.0.0.1"]).loader.runs_at_boot(text)
