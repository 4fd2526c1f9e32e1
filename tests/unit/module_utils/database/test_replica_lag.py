# SPDX-License-Identifier: GPL-3.0-or-later
"""A voter's log tells since when a replica lacks writes, also across an election."""

from __future__ import annotations

import time
from datetime import datetime, timezone
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.replica_lag import date_replicas
from tests.doubles import logs

NOON = datetime(2026, 12, 18, 12, tzinfo=timezone.utc).timestamp()


def test_each_replica_is_dated_by_the_first_event_that_it_lacks(tmp_path):
    writer = logs.Writer(tmp_path)  # a record each second
    writer.elect()
    events = [writer.write(b"orders", number) for number in range(3)]
    writer.elect()
    late = writer.write(b"orders", 3)
    last_election = writer.elect()
    first, second, third = (epoch.id for epoch in Log(writer.close()).epochs)
    ends = {
        "empty": ("", 0),
        "behind": (first, events[2]),
        "with the tail of a former leader": (first, writer.position + 999),
        "in the next epoch": (second, late),
        "lacks only an epoch": (second, last_election),
        "in sync": (third, writer.position),
        "of another history": ("other", late),
    }
    began = time.time()
    found = date_replicas(
        tmp_path, {name: {"epoch_id": epoch, "writer_checkpoint": end} for name, (epoch, end) in ends.items()}
    )
    assert began <= found.pop("lacks only an epoch") == found.pop("in sync") <= time.time()
    assert {name: until - NOON for name, until in found.items()} == {
        "empty": 1,
        "behind": 3,
        "with the tail of a former leader": 5,
        "in the next epoch": 5,
    }


def test_a_log_that_cannot_be_read_dates_nothing(tmp_path):
    assert date_replicas(tmp_path, {"es4": {"epoch_id": "", "writer_checkpoint": 0}}) == {}


def test_a_replica_that_ends_in_the_archived_part_is_not_dated(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path, chunk_size=1000)
    while writer.position < 1000:
        writer.elect()
    (writer.close() / "chunk-000000.000000").unlink()
    (epoch,) = Log(tmp_path).epochs
    assert date_replicas(tmp_path, {"es4": {"epoch_id": epoch.id, "writer_checkpoint": 999}}) == {}
