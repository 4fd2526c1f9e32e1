# SPDX-License-Identifier: GPL-3.0-or-later
"""From 3.0.0 on, the record of a migration says how far the old cluster can have acknowledged its log."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record


@pytest.mark.parametrize(("folder", "acknowledged"), [("2.10.0", None), ("3.0.0/switched", 167512)])
def test_the_record_is_read_with_and_without_that_position(folder: str, acknowledged: int | None) -> None:
    found = record.read(str(Path(__file__).parent / "stored" / folder / "database.yaml"))
    assert (found.fork, found.acknowledged) == (167992, acknowledged)
