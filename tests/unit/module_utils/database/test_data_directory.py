# SPDX-License-Identifier: GPL-3.0-or-later
"""Which names may be deleted with a database, which chunks it has, and when a copy holds all of it."""

from __future__ import annotations

import itertools
import os
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import data_directory
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import (
    ChunkCache,
    Data,
    DataDirectory,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Kind
from tests.doubles import logs
from tests.doubles.corruption import flip, point
from tests.doubles.database import TABLE, header

SIZE = 1000
RECORD = b"\3\0\0\0abc\3\0\0\0"


def write_chunk(db: Path, number: int, last: int = 0, size: int = SIZE) -> Path:
    """Write the header of a chunk; with ``last``, of a merged one."""
    path = db / f"chunk-{number:06}.000000"
    path.write_bytes(header(number, last or number, size))
    if last:
        flip(path, 14)
    return path


def list_ranges(db: Path, has_archive: bool | None = False) -> str:
    chunks = DataDirectory(db).list_chunks(has_archive=has_archive)
    return " ".join(f"{chunk.first}-{chunk.last}{'!' if chunk.fault else ''}" for chunk in chunks)


def test_only_the_whole_name_of_a_nodes_file_may_be_deleted() -> None:
    known = ["chunk-000001.000002", "writer.chk~", TABLE, "indexmap", "tag.chk", "log-history"]
    foreign = ["chunk-000001.000002.bak", "my-writer.chk", "other.chk", f"{TABLE}.pem", "last-will", "a.tmp", "~"]
    assert list(filter(data_directory.is_known_file, known + foreign)) == known


def test_few_directories_are_entered_and_fewer_are_deleted_with_any_content() -> None:
    opaque = ["kontext~", "kontroller", "kurrent.ddb.tmp"]
    entered = ["index~", "scavenging", "before-restore-20261218T120000Z"]
    names = [*opaque, *entered, "index-old", "kontroller-copy", "before-restore-mine", "lost+found"]
    assert list(filter(data_directory.is_known_directory, names)) == opaque + entered
    assert list(filter(data_directory.is_opaque_directory, names)) == opaque


def test_a_pending_truncation_can_only_shorten_the_log() -> None:
    assert [data_directory.find_log_end(9, truncate) for truncate in (-1, 0, 5, 12)] == [9, 0, 5, 9]


@pytest.mark.parametrize(
    ("files", "has_archive", "expected"),
    [
        ([], False, ""),
        ([(0,), (3,)], None, "0-0 1-2! 3-3"),
        ([(0,), (3,)], True, "0-0 3-3"),
        ([(2,)], None, "2-2"),
        ([(2,)], False, "0-1! 2-2"),
        ([(0, 1), (1,)], False, "0-1"),
        ([(0, 5), (1,)], False, "0-0! 1-1"),
        ([(0,), (1, 5)], False, "0-0 1-5"),
        ([(0, 0, 7), (1,)], False, "0-0! 1-1"),
        ([(0,), (1,), (2, 0, 7)], False, "0-0 1-1 2-2!"),
        ([(0,), (1, 0, 0), (2, 0, 0)], False, "0-0 1-1! 2-2!"),
    ],
)
def test_no_single_header_hides_or_condemns_other_chunks(
    tmp_path: Path, files: list[tuple[int, ...]], has_archive: bool | None, expected: str
) -> None:
    for file in files:
        write_chunk(tmp_path, *file)
    assert list_ranges(tmp_path, has_archive) == expected


@pytest.mark.parametrize(
    ("flags", "records", "expected"),
    [
        ([0, 1], RECORD, "0-0 1-1!"),
        ([0, 1], b"cipher", "0-0 1-1"),
        ([1], RECORD, "0-0"),
        pytest.param([0, 1], b"\0\1\0\0" + bytes(256) + b"\0\1\0\0", "0-0 1-1!", id="a record of 256 bytes"),
    ],
)
def test_a_lone_encryption_flag_before_plain_records_is_corruption(
    tmp_path: Path, flags: list[int], records: bytes, expected: str
) -> None:
    for number, flag in enumerate(flags):
        write_chunk(tmp_path, number).write_bytes(header(number, number, SIZE, flag) + records)
    assert list_ranges(tmp_path) == expected
    assert DataDirectory(tmp_path).list_chunks()[-1].is_encrypted is ("!" not in expected)


@pytest.mark.parametrize(
    ("second", "kinds"),
    [
        ((1, 1, SIZE), [None, None]),
        ((1, 1, 2 * SIZE), [None, Kind.FOREIGN_HEADER]),
        ((2, 3, SIZE // 2), [None, Kind.FOREIGN_HEADER]),
        ((0, 0, SIZE), [None, Kind.FOREIGN_HEADER]),
        ((1, 1, 0), [None, Kind.INVALID_HEADER]),
    ],
)
def test_each_chunk_must_begin_where_the_one_before_it_ends(
    tmp_path: Path, second: tuple[int, int, int], kinds: list[Kind | None]
) -> None:
    write_chunk(tmp_path, 0)
    write_chunk(tmp_path, 1).write_bytes(header(*second))
    chunks = itertools.islice(DataDirectory(tmp_path).follow_log(2 * SIZE), 3)
    assert [chunk.fault.kind if chunk.fault else None for chunk in chunks] == kinds


def test_an_archived_gap_does_not_condemn_the_next_chunk(tmp_path: Path) -> None:
    for number in (1, 3):
        write_chunk(tmp_path, number)
    assert not next(DataDirectory(tmp_path).follow_log(4 * SIZE, data_directory.Gaps.AT_START)).fault
    assert not any(chunk.fault for chunk in DataDirectory(tmp_path).follow_log(4 * SIZE, data_directory.Gaps.ANYWHERE))


def test_a_header_is_remembered_only_if_inodes_tell_the_files_apart(tmp_path: Path) -> None:
    cache: ChunkCache = {}
    sizes = []
    for size in (10, 20, 30):
        path = write_chunk(tmp_path, 0, size=size)
        if size == 30:
            os.link(path, tmp_path / "same-inode")
        sizes.append(next(DataDirectory(tmp_path).follow_log(1, cache=cache)).chunk_size)
    assert sizes == [10, 10, 30]


def test_a_copy_holds_a_database_only_if_nothing_of_it_can_be_missing() -> None:
    data = Data("db", 1, 0, writer=900, epoch=50, header=b"guid", identity="")
    assert data.holds(data)
    assert replace(data, writer=901, epoch=51).holds(data)
    assert not replace(data, writer=899).holds(data)
    assert not replace(data, epoch=49).holds(data)
    assert not replace(data, header=b"other").holds(data)
    assert not replace(data, unreadable=("epoch.chk",)).holds(data)
    assert [replace(data, chunks=count).amount.partition("0 bytes")[0] for count in range(3)] == [
        "",
        "1 chunk, ",
        "2 chunks, ",
    ]


@pytest.mark.parametrize("name", ["writer.chk", "chunk-000003.000000"])
def test_a_remnant_of_a_database_does_not_pass_for_an_empty_log(tmp_path: Path, name: str) -> None:
    (tmp_path / "notes").touch()
    assert [data_directory.find(str(tmp_path / path)) for path in ("", "notes", "missing")] == [None] * 3
    (tmp_path / name).touch()
    found = data_directory.find(str(tmp_path))
    assert found
    assert (found.log_end, found.epoch) == (1, -1)


def test_a_database_is_known_by_its_first_chunk_unless_all_will_be_truncated(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path, chunk_size=SIZE)
    epochs = [writer.elect() for _election in range(9)]
    found = data_directory.find(str(writer.close()))
    assert found
    assert found.identity
    assert (found.chunks, found.writer, found.epoch) == (2, writer.position, epochs[-1])
    assert found.header == (tmp_path / "chunk-000000.000000").read_bytes()[:128]
    point(tmp_path / "truncate.chk", 0)
    found = data_directory.find(str(tmp_path))
    assert found
    assert (found.identity, found.log_end) == ("", 0)


def test_a_file_that_has_vanished_is_looked_for_again_but_not_for_ever(tmp_path: Path) -> None:
    path = write_chunk(tmp_path, 0)
    path.rename(path.with_suffix(".000001"))
    for second_look, expected in (("chunk-000000.000001", "0-0"), (path.name, "0-0!")):
        with mock.patch.object(os, "listdir", side_effect=[[path.name], [second_look]]):
            assert list_ranges(tmp_path) == expected


def test_the_size_is_the_space_that_the_files_take(tmp_path: Path) -> None:
    path = write_chunk(tmp_path, 0)
    os.truncate(path, 2**20)
    found = data_directory.find(str(tmp_path))
    assert found
    assert found.size == path.stat().st_blocks * 512
