# SPDX-License-Identifier: GPL-3.0-or-later
"""A damaged checkpoint is reported, and is never taken for a position."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import checkpoints, truncation
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Kind
from tests.unit.module_utils.database.listings import sort_listings


def test_minus_one_is_stored_as_the_server_stores_it() -> None:
    assert (checkpoints.encode(-1), checkpoints.parse(b"\xff" * 8)) == (b"\xff" * 8, -1)


def test_only_the_writer_has_no_default(tmp_path: Path) -> None:
    positions, faults = checkpoints.read_all(tmp_path)
    assert positions == {"truncate.chk": -1, "epoch.chk": -1, "chaser.chk": 0}
    assert list(faults) == ["writer.chk"]


def test_a_file_of_the_wrong_length_does_not_get_the_default(tmp_path: Path) -> None:
    for name, length in (("truncate", 0), ("chaser", 9), ("writer", 7), ("epoch", 8)):
        (tmp_path / f"{name}.chk").write_bytes(bytes(length))
    positions, faults = checkpoints.read_all(tmp_path)
    assert positions == {"epoch.chk": 0}
    assert {name: fault.kind for name, fault in faults.items()} == {
        "truncate.chk": Kind.EMPTY_TRUNCATE,
        "chaser.chk": Kind.NO_POSITION,
        "writer.chk": Kind.NO_POSITION,
    }


# ----------------------------------------------------------------------------------------------------------------------
# The truncate.chk with which a node would delete its log.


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
