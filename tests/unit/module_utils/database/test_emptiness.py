# SPDX-License-Identifier: GPL-3.0-or-later
"""A log counts as empty only if all of it was read, and no client has written to it."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import emptiness
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import candidates
from tests.doubles import logs


def write_log(db: Path, stream: bytes) -> int:
    """Write three chunks, with an event of this stream in the second one. Return the end of the log."""
    writer = logs.Writer(db, chunk_size=1000)
    writer.elect()
    for name in (b"$users", stream, b"$stats"):
        writer.write(name, data=bytes(600))
    writer.close()
    return writer.position


@pytest.mark.parametrize("prefix", [b"", b"$$"], ids=["event", "metadata"])
@pytest.mark.parametrize(
    ("stream", "is_empty"),
    [(b"$settings", True), (emptiness.CANARY, True), (b"orders", False), (emptiness.CANARY + b"-2", False)],
)
def test_only_the_streams_of_clients_count(tmp_path: Path, prefix: bytes, stream: bytes, is_empty: bool) -> None:
    write_log(tmp_path, prefix + stream)
    assert emptiness.is_empty(tmp_path) is is_empty


@pytest.mark.parametrize(
    ("stream", "kind", "is_empty"),
    [
        (b"$$connectors-ctrl/registry-snapshots", b"$conn-ctrl-activated-connectors-snapshot", True),
        (b"$$" + emptiness.CANARY, b"$metadata", True),
        (b"$$connectors-ctrl/registry-snapshots", b"$metadata", False),
        (b"orders", b"$conn-lost", False),
    ],
)
def test_a_restore_and_a_backup_agree_on_who_wrote_an_event(
    tmp_path: Path, stream: bytes, kind: bytes, is_empty: bool
) -> None:
    writer = logs.Writer(tmp_path)
    writer.elect()
    writer.write(stream, kind=kind)
    log = Log(writer.close())
    assert emptiness.is_empty(tmp_path) is is_empty
    assert (candidates.find_last_client_event(log, log.end) is None) is is_empty


@pytest.mark.parametrize("missing", ["chunk-000000.000000", "chunk-000001.000000", "writer.chk"])
def test_an_archived_or_unreadable_part_may_have_events(tmp_path: Path, missing: str) -> None:
    write_log(tmp_path, b"$settings")
    (tmp_path / missing).unlink()
    assert not emptiness.is_empty(tmp_path)


@pytest.mark.parametrize(
    ("stream", "kind", "is_empty"),
    [
        (b"$stats-192.0.2.1:2113", b"$statsCollected", True),
        (b"$et-$statsCollected", b"$>", True),
        (b"$projections-$master", b"$statistics-report", True),
        (b"$ledger", b"Booked", False),
        (b"$stats-orders", b"Booked", False),
    ],
)
def test_what_the_servers_write_never_fills_a_log(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stream: bytes, kind: bytes, is_empty: bool
) -> None:
    monkeypatch.setattr(emptiness, "LONGEST_BYTES", 10_000)
    writer = logs.Writer(tmp_path)
    writer.elect()
    watch = emptiness.Watch(writer.close())
    for _event in range(10):
        assert watch.is_empty()
        writer.write(stream, kind=kind, data=bytes(1000))
        writer.close()
    assert (emptiness.is_empty(tmp_path), watch.is_empty()) == (is_empty, is_empty)


def write_statistics(writer: logs.Writer) -> None:
    for _event in range(500):
        writer.write(b"$stats-192.0.2.1:2113", kind=b"$statsCollected")


def test_one_event_between_long_idle_times_counts(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path)
    writer.elect()
    write_statistics(writer)
    watch = emptiness.Watch(writer.close())
    assert watch.is_empty()
    writer.write(b"orders")
    for _idle_time in range(2):
        write_statistics(writer)
        assert (emptiness.is_empty(writer.close()), watch.is_empty()) == (False, False)


def test_a_watch_does_not_read_a_chunk_again(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path, chunk_size=4096)
    writer.elect()
    write_statistics(writer)
    watch = emptiness.Watch(writer.close())
    assert watch.is_empty()
    with open(tmp_path / "chunk-000001.000000", "r+b") as chunk:
        chunk.seek(128)
        chunk.write(bytes(100))
    assert (watch.is_empty(), emptiness.is_empty(tmp_path)) == (True, False)


@pytest.mark.parametrize(
    ("number", "data", "is_empty"),
    [(0, b'{"$acl":{}}', True), (1, b'{"$acl":{}}', False), (0, b'{"$tb":3,"$acl":{}}', False)],
)
def test_the_metadata_with_which_a_projection_begins_a_stream_are_not_a_clients(
    tmp_path: Path, number: int, data: bytes, is_empty: bool
) -> None:
    writer = logs.Writer(tmp_path)
    writer.elect()
    writer.write(b"$$totals", number, data, kind=b"$metadata")
    assert emptiness.is_empty(writer.close()) is is_empty
