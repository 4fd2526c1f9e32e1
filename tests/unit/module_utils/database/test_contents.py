# SPDX-License-Identifier: GPL-3.0-or-later
"""What was measured on real servers, as tables: with which files a node starts."""

from __future__ import annotations

import os
import struct
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import contents, data_directory
from tests.doubles.corruption import point
from tests.doubles.database import TABLE, complete, header

MIB = 2**20
SIZE = 256 * MIB


def test_checkpoints_are_read_chaser_first_and_writer_last() -> None:
    names = ["writer.chk", "truncate.chk", "proposal.chk", "epoch.chk", "chaser.chk", "chunk-000000.000000"]
    assert contents.order_checkpoints(names) == [
        "chaser.chk",
        "epoch.chk",
        "proposal.chk",
        "truncate.chk",
        "writer.chk",
    ]


@pytest.mark.parametrize(
    ("positions", "problem"),
    [
        ({"chaser.chk": 8943906, "epoch.chk": 0, "truncate.chk": -1, "writer.chk": 8945466}, None),
        ({"chaser.chk": 8945466, "writer.chk": 8945466}, None),  # epoch and truncate may be missing
        ({"chaser.chk": 8988017, "writer.chk": 8945466}, "chaser.chk is at 8988017, after writer.chk at 8945466"),
        ({"chaser.chk": 5, "epoch.chk": 11, "writer.chk": 10}, "epoch.chk is at 11"),
        ({"chaser.chk": 8943906}, "empty"),
        ({"chaser.chk": 0, "writer.chk": 0}, "empty"),
        ({"chaser.chk": 10, "truncate.chk": 5, "writer.chk": 10}, "about to truncate its log at 5"),
    ],
)
def test_positions_with_which_a_node_starts(positions: dict[str, int], problem: str | None) -> None:
    if problem is None:
        contents.require_positions(positions)
    else:
        with pytest.raises(FormatError, match=problem):
            contents.require_positions(positions)


@pytest.mark.parametrize("content", [b"", b"1234567", b"123456789"])
def test_a_checkpoint_has_eight_bytes(tmp_path: Path, content: bytes) -> None:
    (tmp_path / "writer.chk").write_bytes(content)
    with pytest.raises(FormatError, match="expected 8"):
        contents.read_positions(tmp_path)


@pytest.mark.parametrize(
    ("after", "cut"),
    [
        ({"writer.chk": 100, "epoch.chk": 40}, False),
        ({"writer.chk": 900, "epoch.chk": 40}, False),
        ({"writer.chk": 900, "epoch.chk": 100}, False),  # an election during the copy
        ({"writer.chk": 99, "epoch.chk": 40}, True),
        ({"writer.chk": 900, "epoch.chk": 99}, True),  # cut, and written again beyond the old end
    ],
)
def test_a_log_that_was_cut_during_the_copy_is_seen(after: dict[str, int], cut: bool) -> None:
    assert contents.was_truncated({"writer.chk": 100, "epoch.chk": 40}, after) is cut


# name -> first and last number of the chunks in the file
PLAIN = {f"chunk-{number:06}.000000": (number, number) for number in range(3)}


@pytest.mark.parametrize(
    ("there", "writer", "expected"),
    [
        (PLAIN, 2 * SIZE + 5, [*PLAIN]),
        (PLAIN, SIZE + 5, [*PLAIN][:2]),  # the third one was made during the copy
        (PLAIN, 2 * SIZE, [*PLAIN]),  # the last one is exactly full
        (dict([*PLAIN.items()][:2]), 2 * SIZE, [*PLAIN][:2]),  # and the next one is not yet made
        ({**PLAIN, "chunk-000001.000001": (1, 1)}, 2 * SIZE + 5, [*PLAIN][:1] + ["chunk-000001.000001", *PLAIN][::3]),
        # scavenged and merged: the old file of the second chunk goes away soon
        ({**PLAIN, "chunk-000000.000002": (0, 1)}, 2 * SIZE + 5, ["chunk-000000.000002", "chunk-000002.000000"]),
        ({name: PLAIN[name] for name in [*PLAIN][::2]}, 2 * SIZE + 5, "chunk 1 is missing"),
        ({name: PLAIN[name] for name in [*PLAIN][:2]}, 2 * SIZE + 5, "chunk 2 is missing"),
        ({}, 5, "chunk 0 is missing"),
    ],
)
def test_chunks_of_a_copy(
    tmp_path: Path, there: dict[str, tuple[int, int]], writer: int, expected: list[str] | str
) -> None:
    for name, numbers in there.items():
        (tmp_path / name).write_bytes(header(*numbers, SIZE))
    for name in ("writer.chk", "9f1a.scavenge.tmp", "index"):
        (tmp_path / name).touch()
    if isinstance(expected, str):
        with pytest.raises(FormatError, match=expected):
            contents.list_chunks(tmp_path, writer)
    else:
        assert [chunk.name for chunk in contents.list_chunks(tmp_path, writer)] == expected


@pytest.mark.parametrize("content", [b"", bytes(128), header(1, 0, SIZE), header(0, 0, 0), b"\1" + header(0, 0, 9)[1:]])
def test_what_is_no_chunk_is_refused(tmp_path: Path, content: bytes) -> None:
    (tmp_path / "chunk-000000.000000").write_bytes(content)
    with pytest.raises(FormatError, match="does not begin as a chunk"):
        contents.list_chunks(tmp_path, 5)


@pytest.mark.parametrize(
    ("writer", "encryption", "length", "used"),
    [
        (5, 0, SIZE + 256, 128 + 5),  # the rest is reserved: a hole up to 4.x, 256 MiB of blocks from 20.6 on
        (5, 1, SIZE + 256, SIZE + 256),  # positions of the log are elsewhere in the file
        (SIZE, 0, 7 * MIB, 7 * MIB),  # complete, and scavenged
    ],
)
def test_only_the_part_with_the_log_is_copied(
    tmp_path: Path, writer: int, encryption: int, length: int, used: int
) -> None:
    chunk = tmp_path / "chunk-000000.000000"
    chunk.write_bytes(header(0, 0, SIZE, encryption))
    os.truncate(chunk, length)
    (found,) = contents.list_chunks(tmp_path, writer)
    assert (contents.count_bytes_to_copy(found, writer), found.end <= writer) == (used, writer == SIZE)


def test_tables_are_those_that_the_map_names() -> None:
    text = """9F86D081884C7D659A2FEAA0C55AD015
4
8938181/8938181
1000
0,0,e41ccbe8-641d-4e2e-86f5-eb3edbebe78d
0,1,fc62bc0f-d819-445b-90ed-6190e6c67ab0
"""
    assert data_directory.find_table_names(text) == [
        "e41ccbe8-641d-4e2e-86f5-eb3edbebe78d",
        "fc62bc0f-d819-445b-90ed-6190e6c67ab0",
    ]


def test_a_log_can_begin_in_the_archive() -> None:
    assert contents.find_first_chunk(["chunk-000004.000000", "chunk-000003.000002", "writer.chk"]) == 3
    assert (
        contents.find_first_chunk(["chunk-000000.000001", "chunk-000001.000000"]) == contents.find_first_chunk([]) == 0
    )


def test_a_foreign_file_is_no_checkpoint_and_a_missing_one_has_no_position(tmp_path: Path) -> None:
    assert contents.order_checkpoints(["mine.chk", "tag.chk"]) == []
    point(tmp_path / "writer.chk", 9)
    assert contents.read_positions(tmp_path) == {"writer.chk": 9}


def test_an_index_without_a_map_has_no_tables(tmp_path: Path) -> None:
    assert contents.read_index_tables(tmp_path) == []
    (tmp_path / "indexmap").write_text(f"0,0,{TABLE}\n")
    assert contents.read_index_tables(tmp_path) == [TABLE]


def test_with_an_archive_a_copy_skips_gaps_and_takes_no_chunk_beyond_its_log(tmp_path: Path) -> None:
    for number in (0, 2):
        (tmp_path / f"chunk-{number:06}.000000").write_bytes(header(number, number, SIZE))
    assert [chunk.first for chunk in contents.list_chunks(tmp_path, 2 * SIZE + 5, skips_gaps=True)] == [0, 2]
    (first,) = contents.list_chunks(tmp_path, SIZE, skips_gaps=True)
    assert contents.count_bytes_to_copy(first._replace(size=SIZE + 256), SIZE) == SIZE + 256  # with its footer


@pytest.mark.parametrize(
    ("writer", "encryption", "has_footer", "expected"),
    [
        (SIZE + 1, 0, False, True),
        (SIZE + 1, 1, True, True),
        (SIZE, 0, False, False),
        (SIZE, 0, True, True),
        (SIZE, 1, True, False),
        ("missing", 1, True, True),
        ("empty", 0, False, False),
    ],
)
def test_each_complete_chunk_must_match_a_checksum(
    tmp_path: Path, writer: int | str, encryption: int, has_footer: bool, expected: bool
) -> None:
    path, content = tmp_path / "chunk-000000.000000", header(0, 0, SIZE, encryption) + bytes(200)
    path.write_bytes(complete(content) if has_footer else content)
    if writer != "missing":
        (tmp_path / "writer.chk").write_bytes(b"" if writer == "empty" else struct.pack("<q", writer))
    with path.open("rb") as stream:
        assert contents.has_checksum(path, stream.fileno()) is expected


def test_of_the_other_files_only_the_map_and_the_tables_have_a_checksum(tmp_path: Path) -> None:
    names = ["indexmap", TABLE, f"{TABLE}.bloomfilter", "writer.chk"]
    point(tmp_path / "writer.chk", 9)
    with (tmp_path / "writer.chk").open("rb") as stream:
        assert [name for name in names if contents.has_checksum(tmp_path / name, stream.fileno())] == names[:2]
