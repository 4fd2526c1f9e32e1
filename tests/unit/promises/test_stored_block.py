# SPDX-License-Identifier: GPL-3.0-or-later
"""A start removes the drop-in with which 3.0.0 keeps down a node that had opened another database."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition


def test_the_block_is_found_and_removed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    units = shutil.copytree(Path(__file__).parent / "stored/3.0.0/blocked", tmp_path / "units")
    monkeypatch.setattr(systemd, "UNITS", units)
    monkeypatch.setattr(systemd, "_run", lambda *_command: "")
    assert systemd.UnitProvider(Definition("es", "database")).allow_starts()
    assert list(units.iterdir()) == []
