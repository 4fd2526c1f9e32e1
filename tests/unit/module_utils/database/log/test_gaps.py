# SPDX-License-Identifier: GPL-3.0-or-later
"""The unused end of a chunk before an epoch, which logs with a shared cache read only once."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from tests.doubles.logs import Writer

CHUNK_BYTES = 4096


def test_only_an_epoch_that_begins_a_chunk_has_a_gap_and_it_is_read_once(tmp_path: Path) -> None:
    writer = Writer(tmp_path, chunk_size=CHUNK_BYTES)
    while writer.position < CHUNK_BYTES:
        end = writer.position
        writer.elect()
    log = Log(writer.close())
    expected = [*[None] * (len(log.epochs) - 1), end]
    assert [log.find_gap_before(epoch) for epoch in log.epochs] == expected
    log.chunks[0].path.unlink()
    assert log.find_gap_before(log.epochs[-1]) == end
