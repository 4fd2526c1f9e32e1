# SPDX-License-Identifier: GPL-3.0-or-later
"""A failing node is diagnosed from its files, in limited time."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.diagnosis import (
    find_corruption,
    list_suspects,
)
from tests.doubles import corruption, logs


def test_the_error_log_says_which_chunk_to_read_and_the_checksum_decides(tmp_path: Path) -> None:
    db = Path(shutil.copytree(logs.unpack("26.1.0-healthy") / "node1", tmp_path / "db"))
    corruption.flip(db / "chunk-000001.000000", 999)
    for chunk in db.glob("chunk-*"):
        os.utime(chunk, (1, 1))
    (tmp_path / "node").mkdir()
    (tmp_path / "node/log-err20261227.json").write_text("chunk-000001.000000 and chunk-000002.000000 failed")
    expected = [f"{db}/chunk-000001.000000 does not match its checksum"]
    assert find_corruption(str(db), (), has_archive=False, seconds=0) == []
    assert find_corruption(str(db), (), has_archive=False, seconds=60) == expected
    assert find_corruption(str(db), list_suspects(str(db), str(tmp_path)), has_archive=False, seconds=0) == expected
