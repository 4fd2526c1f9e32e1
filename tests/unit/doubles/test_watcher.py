# SPDX-License-Identifier: GPL-3.0-or-later
"""The pause of writes as scripts/real_server.py measures it."""

from __future__ import annotations

from tests.watcher import Writer, find_longest_pause


def test_a_writer_that_waits_for_a_stopping_node_makes_no_pause() -> None:
    waiting, other = Writer(["stopping"]), Writer(["running"])
    waiting.pauses = [(0.0, 1.0), (1.0, 6.0)]
    other.pauses = [(0.0, 1.0), (1.0, 2.5), (2.5, 3.5), (3.5, 4.5), (4.5, 5.5)]
    assert find_longest_pause([waiting]) == 5.0
    assert find_longest_pause([waiting, other]) == 1.5
