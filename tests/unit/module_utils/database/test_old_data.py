# SPDX-License-Identifier: GPL-3.0-or-later
"""The space that set-aside data hold."""

from __future__ import annotations

import os
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.database import old_data


def test_only_files_that_the_node_does_not_share_count(tmp_path: Path) -> None:
    first, second, nodes = tmp_path / "before-restore-1", tmp_path / "before-restore-2", [{"options": {"Db": tmp_path}}]
    first.mkdir()
    second.mkdir()
    for name, other in (("kept", tmp_path), ("dropped", second)):
        (first / name).write_bytes(os.urandom(65536))
        os.link(first / name, other / name)
    assert old_data.describe({"es1": old_data.measure(nodes)}) == ""  # in the middle of an exchange
    (tmp_path / "writer.chk").touch()
    said = old_data.describe({"es1": old_data.measure(nodes)})
    assert said.startswith(f"64.0 KiB on es1. To free the space, delete {tmp_path}/before-restore-* ")


def test_a_separate_index_and_staged_files_are_offered_but_no_link(tmp_path: Path) -> None:
    for name in ("db/index/before-restore-1", "fast/.restore-1"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "db/writer.chk").touch()
    (tmp_path / "db/.restore-1").symlink_to(tmp_path / "fast")
    for index, pattern in ((None, "db/index/before-restore-*"), (tmp_path / "fast", "fast/.restore-*")):
        found = old_data.measure([{"options": {"Db": tmp_path / "db", "Index": index}}])
        assert found["patterns"] == [f"{tmp_path}/{pattern}"]
