# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the simulation's reader and model against data directories of real servers, and what those servers showed."""

from __future__ import annotations

import calendar
import json
import tarfile
import time
import typing as t
import uuid
from pathlib import Path

import pytest

from tests.faults.simulation import formats, node, oracle, reader

FIXTURES = Path(__file__).parents[2] / "unit" / "fixtures" / "logs"
SERVERS = ("3.4.0", "4.1.4", "26.1.0")
STAGES = ("before", "after", "scavenged", "later")


@pytest.fixture(scope="module")
def logs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("logs")
    for server in SERVERS:
        with tarfile.open(FIXTURES / f"{server}.tar.xz") as archive:
            archive.extractall(directory)  # noqa: S202 -- our own fixture
    return directory


def _read_lines(path: Path) -> list[t.Any]:
    return [json.loads(line) for line in path.read_text().splitlines()]


@pytest.mark.parametrize("stage", STAGES)
@pytest.mark.parametrize("server", SERVERS)
def test_the_reader_shows_what_the_server_showed(logs: Path, server: str, stage: str) -> None:
    found = reader.read_database(f"{logs}/{server}/{stage}/db")
    events = [event for event in reader.list_events(found.records) if event.stream != b"$epoch-information"]
    shown = [(event["position"], event["id"]) for event in _read_lines(logs / server / stage / "all.jsonl")]
    assert [(event.position, str(uuid.UUID(bytes_le=event.id))) for event in events] == shown
    streams = reader.read_streams(found.records)
    for told in _read_lines(logs / server / stage / "streams.jsonl"):
        assert list(streams.get(told["stream"].encode(), reader.Stream()).visible) == told["visible"], told["stream"]


@pytest.mark.parametrize("stage", STAGES)
@pytest.mark.parametrize("server", SERVERS)
def test_a_real_index_passes_and_fails_without_a_table(logs: Path, server: str, stage: str) -> None:
    found = reader.read_database(f"{logs}/{server}/{stage}/db")
    oracle.check_index(server, found)
    del found.tables[0]
    with pytest.raises(reader.Violation, match="lacks the index entry"):
        oracle.check_index(server, found)


@pytest.mark.parametrize("server", SERVERS)
def test_the_model_scavenges_the_events_that_the_server_did(logs: Path, server: str) -> None:
    before, after = (reader.read_database(f"{logs}/{server}/{stage}/db") for stage in ("after", "scavenged"))
    left = {record.position for record in after.records}
    rewritten = [range(chunk.start, chunk.end) for chunk in after.chunks if chunk.is_scavenged]
    removable = node.list_removable(before.records)
    compared = 0
    for event in reader.list_events(before.records):
        is_in_batch = event.flags & reader.COMMITTED  # the model has no explicit transactions
        if is_in_batch and not event.stream.startswith(b"$") and any(event.position in span for span in rewritten):
            assert (event.position in removable) == (event.position not in left), event.stream
            compared += event.position in removable
    assert compared > 20


def test_the_model_writes_the_bytes_that_the_server_did(logs: Path) -> None:
    db = logs / "26.1.0" / "scavenged" / "db"
    found = reader.read_database(str(db))
    for chunk in found.chunks:
        guid = chunk.header[18:34]
        assert formats.encode_header(chunk.start, chunk.end, guid, 4, is_scavenged=chunk.is_scavenged) == chunk.header
        assert formats.encode_chunk(chunk) == (db / chunk.name).read_bytes(), chunk.name
    assert formats.encode_map(found.tables, found.indexed) == (db / "index" / "indexmap").read_bytes()
    for table in found.tables:
        entries_end = formats.HEADER_BYTES + 24 * len(table.entries)  # the server writes more midpoints
        assert (
            formats.encode_table(table.entries)[:entries_end] == (db / "index" / table.name).read_bytes()[:entries_end]
        )


def test_the_model_writes_the_records_that_the_server_did(logs: Path) -> None:
    stage = logs / "26.1.0" / "after"
    records = {record.position: record for record in reader.read_database(f"{stage}/db").records}
    plain = [
        told for told in _read_lines(stage / "all.jsonl") if not told["metadata_size"] and told["stream"] == "soft"
    ]
    for told in plain:
        real = records[told["position"]]
        event = formats.Event(real.stream, told["number"], real.id, real.data, told["type"].encode(), real.flags)
        seconds, fraction = told["time"].rstrip("Z").split(".")
        ticks = formats.convert_to_ticks(calendar.timegm(time.strptime(seconds, "%Y-%m-%dT%H:%M:%S"))) + int(fraction)
        offset = sum(real.transaction <= position < real.position for position in records)
        request_at = real.raw.index(real.id) + 16  # the model leaves the ID of the request empty
        expected = real.raw[:request_at] + bytes(16) + real.raw[request_at + 16 :]
        assert formats.encode_event(event, real.position, real.transaction, offset, ticks) == expected
    assert plain
