# SPDX-License-Identifier: GPL-3.0-or-later
"""Which directories stay when their database is deleted."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import removal
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations


def test_each_mount_point_stays(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    paths = [tmp_path / name for name in ("disk1", "disk2", "plain")]
    for path in paths:
        path.mkdir()
        (path / "writer.chk").touch()
    monkeypatch.setattr(locations, "read_mount_points", lambda: set(map(str, paths[:2])))
    for directory in removal.look(list(map(str, paths))):
        removal.remove(directory)
    assert sorted(tmp_path.rglob("*")) == paths[:2]
