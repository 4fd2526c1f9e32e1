# SPDX-License-Identifier: GPL-3.0-or-later
"""The truncate.chk with which a node would delete its log."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import truncation
from tests.unit.module_utils.database.listings import sort_listings


@pytest.mark.parametrize(
    ("size", "has_log", "is_dangerous"),
    [(0, True, True), (7, True, True), (8, True, False), (None, True, False), (0, False, False)],
)
def test_only_a_short_file_next_to_a_log_is_dangerous(
    tmp_path: Path, size: int | None, has_log: bool, is_dangerous: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    sort_listings(monkeypatch)
    (tmp_path / "chaser.chk").touch()
    if size is not None:
        (tmp_path / "truncate.chk").write_bytes(b"\xff" * size)
    if has_log:
        (tmp_path / "chunk-000003.000001").touch()
    assert truncation.is_incomplete(str(tmp_path)) is is_dangerous
