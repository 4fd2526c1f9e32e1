# SPDX-License-Identifier: GPL-3.0-or-later
"""What a preview says about the events that are dropped, and those that come back."""

from __future__ import annotations

import shutil
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import UNKNOWN_HISTORY, History
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import losses
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.candidates import describe_kept
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.losses import advise_clients
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import Source
from tests.doubles import corruption, logs
from tests.doubles.timed_node import CHUNK, Node

BEFORE, AFTER = (logs.unpack("26.1.0") / copy / "db" for copy in ("before", "after"))


def test_going_forward_lists_the_deletions_that_are_applied_again() -> None:
    kept = describe_kept(Log(AFTER), Log(AFTER).end)
    lines = losses.format_applied(Log(BEFORE).end, kept, [Source("aside", "", AFTER, UNKNOWN_HISTORY)])
    assert any(line.startswith("Deletions applied again: ") for line in lines)
    assert [line.split()[-1] for line in lines[-5:]] == ["hard", "soft", "capped", "trimmed", "bulk"]


def test_a_preview_says_what_it_did_not_count() -> None:
    kept = describe_kept(Log(BEFORE), Log(BEFORE).end)
    said = "\n".join(losses.format_loss(losses.measure(AFTER, kept, most=5000), kept))
    assert "Dropped: at least " in said
    assert "not counted here" in said


def test_the_events_of_clients_are_counted_and_named_separately(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    writer.elect()
    cut = [writer.write(name) for name in (b"order-1", b"$ce-order", b"$et-Noted", b"$$order-1", b"$$$stats")][2]
    kept = describe_kept(Log(writer.close()), cut)
    assert "0@order-1 " in losses.format_kept(kept)
    first, amount, *_rest = losses.format_loss(losses.measure(tmp_path, kept), kept)
    assert "0@$$order-1 " in first
    assert "3 events in 3 streams (1 from clients, 2 from projections or the server)" in amount


def test_an_archived_beginning_does_not_make_it_another_database(tmp_path: Path) -> None:
    db = Path(shutil.copytree(AFTER, tmp_path / "db"))
    for chunk in sorted(db.glob("chunk-*"))[:18]:
        chunk.unlink()
    kept = describe_kept(Log(AFTER), 88091)
    assert losses.measure(db, kept)["shared"] is None
    dropped = losses.measure(db, describe_kept(Log(AFTER), 88091, History.parse("promotion-88091@20261227T000000Z")))[
        "dropped"
    ]
    assert dropped
    assert dropped["events"] == 34


def test_a_torn_end_is_counted_but_a_missing_chunk_makes_the_loss_unknown(tmp_path: Path) -> None:
    node = Node(tmp_path)
    node.write_until(10)
    kept = describe_kept(Log(node.db), node.ends[1])
    corruption.tear(node.db)
    assert "Dropped: at least 8 events" in losses.format_loss(losses.measure(node.db, kept), kept)[1]
    node.chunk(1).unlink()
    assert losses.measure(node.db, kept)["shared"] is None


def test_a_preview_counts_as_many_bytes_of_records_as_it_may_read(tmp_path: Path) -> None:
    node = Node(tmp_path)
    node.write_until(9)
    kept, size = describe_kept(Log(node.db), node.ends[1]), node.ends[2] - node.ends[1]
    for most, events in ((size, 1), (4 * size + 1, 5), (8 * size - 1, 8)):
        dropped = losses.measure(node.db, kept, most=most)["dropped"]
        assert dropped
        assert (dropped["events"], bool(dropped["warnings"])) == (events, events < 8)


def test_a_corrupt_chunk_next_to_the_affected_events_does_not_hide_them(tmp_path: Path) -> None:
    node = Node(tmp_path)
    node.write_until(9)
    before, after = (describe_kept(Log(node.db), end) for end in (CHUNK, 2 * CHUNK))
    corruption.flip(node.chunk(1), -128)
    assert losses.measure(node.db, after, most=CHUNK)["dropped"]
    assert losses.format_applied(node.ends[1], before, [node.as_source()]) == ["Deletions applied again: none"]


# ----------------------------------------------------------------------------------------------------------------------
# After a restore, only the clients that have read dropped events are to be reset.


def test_a_restore_into_a_new_cluster_keeps_the_checkpoints_that_the_backup_covers() -> None:
    said = " ".join(advise_clients(0))
    assert "checkpoint is after the last event that was kept" in said
    assert "reset each client that has read from that one" in said


def test_a_restore_of_the_same_database_names_the_position() -> None:
    said = " ".join(advise_clients(512))
    assert "at or after position 512" in said
    assert "another database" not in said


def test_the_definitions_of_the_inventory_are_to_be_set_again() -> None:
    assert "eventstore.cluster.definitions`" in " ".join(advise_clients(512))
