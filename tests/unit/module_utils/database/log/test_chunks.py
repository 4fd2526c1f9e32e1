# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of one chunk are found from any place, and a corrupt chunk never passes for a shorter one."""

from __future__ import annotations

import struct
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import chunks
from tests.doubles.corruption import shorten
from tests.unit.module_utils.database.log.test_records import encode_prepare, overwrite

SIZE, NAME = 2**20, "chunk-000000.000000"


def encode(position: int, stream: bytes = b"s", length: int = 100) -> bytes:
    return overwrite(encode_prepare(stream, bytes(length - 95 - len(stream)), transaction=0), 6, "<q", position)


def write_chunk(db: Path, records: bytes, entries: t.Sequence[tuple[int, int]] = ()) -> Path:
    """Write a complete chunk. With ``entries``, each an offset and a position, it is a scavenged one."""
    header = struct.pack("<BBiiii110x", 2, 3, SIZE, 0, 0, bool(entries))
    table = b"".join(struct.pack("<iq", *entry) for entry in entries)
    (db / NAME).write_bytes(header + records + table + struct.pack("<Biqi111x", 3, len(records), SIZE, len(table)))
    return db / NAME


def open_chunk(path: Path, log_end: int = SIZE + 1) -> t.ContextManager[chunks.Reader]:
    return chunks.open_chunk(chunks.read_chunk(path), log_end)


def test_an_active_chunk_must_reach_the_end_of_the_log(tmp_path: Path) -> None:
    path = write_chunk(tmp_path, encode(0))
    shorten(path, 228)
    with open_chunk(path, 100) as reader:
        assert [record.end for record in reader.walk(0)] == [100]
    with pytest.raises(FormatError, match="expected 101 bytes"), open_chunk(path, 101):
        pass


def test_a_chunk_that_shrinks_during_a_search_is_not_taken_to_lack_the_stream(tmp_path: Path) -> None:
    with open_chunk(write_chunk(tmp_path, encode(0) + encode(100, b"$$s"))) as reader:
        shorten(tmp_path / NAME, 228)
        with pytest.raises(FormatError, match="shorter"):
            list(reader.find_streams(b"$$", 0, SIZE))


def test_a_record_that_crosses_the_end_of_the_log_is_refused(tmp_path: Path) -> None:
    with open_chunk(write_chunk(tmp_path, encode(0)), 99) as reader, pytest.raises(FormatError, match="beyond"):
        list(reader.walk(0))


@pytest.mark.parametrize(("position", "entries"), [(101, []), (99, [(0, 0)]), (SIZE, [(0, 0)])])
def test_positions_jump_only_forwards_and_within_a_scavenged_chunk(
    tmp_path: Path, position: int, entries: list[tuple[int, int]]
) -> None:
    path = write_chunk(tmp_path, encode(0) + encode(position), entries)
    with open_chunk(path) as reader, pytest.raises(FormatError, match=f"at position {position}"):
        list(reader.walk(0))


@pytest.mark.parametrize("length", [200, 1000])
def test_a_wrong_closing_length_skips_no_record_on_the_way_back(tmp_path: Path, length: int) -> None:
    path = write_chunk(tmp_path, encode(0) + overwrite(encode(100), -4, "<i", length - 8))
    with open_chunk(path) as reader, pytest.raises(FormatError, match="no record ends"):
        next(reader.walk_back(200))


@pytest.mark.parametrize("offset", [-1, 100])
def test_a_map_that_points_outside_the_records_is_refused(tmp_path: Path, offset: int) -> None:
    with open_chunk(write_chunk(tmp_path, encode(0), [(offset, 0)])) as reader, pytest.raises(FormatError, match="map"):
        reader.seek(1)


@pytest.mark.parametrize("step", [100, 1000], ids=["whole", "scavenged"])
def test_a_search_finds_each_record_once_however_far_apart_they_are(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, step: int
) -> None:
    monkeypatch.setattr(chunks, "BLOCK_BYTES", 138)  # the first block ends inside the first name
    wanted = [1, 2, 30, 59]
    records = b"".join(encode(at * step, b"$$s" if at in wanted else b"s") for at in range(60))
    entries = [(at * 100, at * step) for at in range(60)] if step > 100 else []
    with open_chunk(write_chunk(tmp_path, records, entries), 59 * step + 100) as reader:
        for limit, count in ((SIZE, 4), (59 * step, 3), (2 * step, 1)):
            assert [record.position // step for record in reader.find_streams(b"$$", 0, limit)] == wanted[:count]
        assert [reader.seek(at) for at in (0, 1, 30 * step, 30 * step + 1, SIZE)] == [0, 100, 3000, 3100, 6000]


@pytest.mark.parametrize("entries", [[], [(0, 0), (100, 100), (70_000, 70_000), (400_000, 400_000)]])
def test_corruption_early_in_a_chunk_does_not_hide_its_later_records(
    tmp_path: Path, entries: list[tuple[int, int]]
) -> None:
    records = bytes(70_000) + encode(70_000, length=330_000) + encode(400_000, b"$$s")
    with open_chunk(write_chunk(tmp_path, records, entries)) as reader:
        assert (reader.seek(0), reader.seek(300_000)) == (0, 400_000)
        assert [record.position for record in reader.find_streams(b"$$", 0, SIZE)] == [400_000]


@pytest.mark.parametrize(("length", "closing"), [(100, 92), (300_000, 0), (900_000, 0)])
def test_data_that_state_their_own_position_are_not_taken_for_a_record(
    tmp_path: Path, length: int, closing: int
) -> None:
    large = overwrite(encode(0, length=400_000), 70_000, "<i2xq82xi", length - 8, 70_000, closing)
    with open_chunk(write_chunk(tmp_path, large + encode(400_000))) as reader:
        assert reader.seek(70_000) == 400_000


def test_a_copy_of_a_large_record_inside_an_event_is_not_taken_for_a_record(tmp_path: Path) -> None:
    outer = encode(0, length=400_000)
    records = outer[:70_000] + encode(69_000, length=300_000) + outer[370_000:]
    with open_chunk(write_chunk(tmp_path, records)) as reader:
        assert reader.seek(70_000) == 400_000


def test_a_torn_record_does_not_hide_its_own_start_or_end(tmp_path: Path) -> None:
    with open_chunk(write_chunk(tmp_path, encode(0) + bytes(100))) as reader:
        assert (reader.seek(100), reader.seek(200)) == (100, 200)


def test_an_active_chunk_without_its_unused_space_is_searched_up_to_its_last_byte(tmp_path: Path) -> None:
    shorten(write_chunk(tmp_path, encode(0, length=70_000)), 128 + 70_000)
    with open_chunk(tmp_path / NAME, 70_000) as reader:
        assert reader.seek(69_999) == 70_000


def test_a_length_that_looks_like_the_name_does_not_end_a_search(tmp_path: Path) -> None:
    length = int.from_bytes(b"$$", "little") + 8
    with open_chunk(write_chunk(tmp_path, encode(0, length=length) + encode(length, b"$$s"))) as reader:
        assert [record.stream for record in reader.find_streams(b"$$", 0, SIZE)] == [b"$$s"]


def test_a_chunk_that_was_emptied_after_its_header_was_read_is_corrupt(tmp_path: Path) -> None:
    chunk = chunks.read_chunk(write_chunk(tmp_path, encode(0)))
    shorten(chunk.path)
    with pytest.raises(FormatError), chunks.open_chunk(chunk, 100):
        pass
