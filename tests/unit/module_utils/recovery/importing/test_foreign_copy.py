# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the intact log of a copy ends, for each state in which a copying tool can find the chunks."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.importing import foreign_copy
from tests.faults.simulation import formats, reader
from tests.faults.simulation.formats import CHUNK_BYTES
from tests.faults.simulation.reader import COMMITTED, DATA, ENDS

# All records have this size, and the tables count positions in records: the chunks begin at 0, 4 and 8.
RECORD = CHUNK_BYTES // 4


def make_record(letter: str, position: int) -> reader.Record:
    """E: an epoch. w: the end of a batch. b: an earlier event of one. t: one of a transaction. P: a scavenge point."""

    def encode(padding: int) -> bytes:
        if letter == "E":
            return formats.encode_epoch(0, "e" * padding, -1, position, 0)
        flags = DATA | {"b": COMMITTED, "t": 0}.get(letter, COMMITTED | ENDS)
        stream = b"$scavengePoints" if letter == "P" else b"orders"
        event = formats.Event(stream, 0, bytes(16), b'"epochId"' + bytes(padding), flags=flags)
        return formats.encode_event(event, position)

    return reader.parse_record(encode(RECORD - len(encode(0))))


def write_chunk(db: Path, name: str, letters: str, *states: str) -> None:
    """``name``: NUMBER or NUMBER.VERSION. A dash among the ``letters`` is a record that a scavenge has removed."""
    number, _dot, version = name.partition(".")
    start, end, is_scavenged = int(number) * CHUNK_BYTES, (int(number) + 1) * CHUNK_BYTES, "-" in letters
    records = [make_record(letter, start + at * RECORD) for at, letter in enumerate(letters) if letter != "-"]
    header = formats.encode_header(start, end, bytes(16), 0, is_scavenged=is_scavenged)
    chunk = reader.Chunk(
        "", header, start, end, is_scavenged=is_scavenged, is_complete="active" not in states, records=records
    )
    content = bytearray(formats.encode_chunk(chunk))
    changes = {
        "blank": (0, bytes(len(content))),
        "resized": (3, b"\x20"),
        "altered": (20, b"\1"),
        "encrypted": (34, b"\4\1"),
        "torn": (len(header) + RECORD * (len(records) - 1), bytes(RECORD)),
    }
    for offset, written in (changes[state] for state in states if state != "active"):
        content[offset : offset + len(written)] = written
    (db / f"chunk-{number:0>6}.{version:0>6}").write_bytes(content)


def find(db: Path, files: str) -> foreign_copy.IntactLog:
    for name, *words in map(str.split, files.split(",")):
        if name.isalpha():
            (db / f"{name}.chk").write_bytes((int(words[0]) * RECORD).to_bytes(8, "little"))
        else:
            write_chunk(db, name, *words)
    return foreign_copy.find_intact_log(db)


@pytest.mark.parametrize(
    ("files", "end", "reached"),
    [
        ("0 Eww, writer 2", 4, 4),
        ("0 Ew active, writer 3", 2, 3),
        ("0 Ewt active, writer 3", 3, 3),
        ("0 Ew, 1 ww active", 6, 6),
        ("0 Ew, 1 ww active, writer 2", 4, 6),
        ("0 Ew active, 1 w active, writer 2", 2, 2),
        ("0 Ew, 1 w blank, writer 4", 4, 4),
        ("0 Ew, 1 w-w active, writer 4", 4, 4),
        ("0 Ew, 1 ww, writer 8, truncate 2", 2, 8),
        ("0 Ew, 1 ww torn, writer 9", 5, 9),
        ("0 Ew, 1 ww torn, 2 w active, writer 5", 5, 5),
        ("0 Ew, 1 w-w, writer 8, truncate 5", 8, 8),
        ("0 E-b, writer 4", 4, 4),
        ("0 E-w, 1 b active, writer 5", 4, 5),
        ("0 Ewb, 1 -, 2 b active, writer 9", 8, 9),
        ("0 E-w, 1 ww, writer 5", 8, 8),
        ("0 E-w", 4, 4),
        ("0 EwP, writer 4", 4, 4),
        ("0 EwP, 1 b active, writer 5", 4, 5),
        ("0 Ew, 1 P active, writer 5", 4, 5),
    ],
)
def test_the_log_ends_with_the_last_batch_that_the_copy_has_whole(
    tmp_path: Path, files: str, end: int, reached: int
) -> None:
    intact = find(tmp_path, files)
    assert (intact.log.end / RECORD, intact.reached / RECORD, intact.epoch.position) == (end, reached, 0)
    assert intact.log.chunks[-1].start < intact.log.end


@pytest.mark.parametrize(
    ("files", "text"),
    [
        ("0 Ew encrypted, 0.1 Ew, writer 4", "is encrypted"),
        ("0 Ew, 0.1 Ew encrypted, writer 4", "is encrypted"),
        ("0 Ew, 1 w resized active, writer 5", "chunk-000001.000000 is corrupt"),
        ("0 Ew, 1 w blank", "chunk-000001.000000 is corrupt"),
        ("0 Ew active, 1 w active, writer 5", "later chunks exist"),
        ("0 Ew torn, 1 w active, writer 4", "later chunks exist"),
        ("0 Ew, 2 w, 3 w active, writer 13", "lacks chunk-000001.000000, in any"),
        ("0 Ewb altered, 1 b active, writer 5", "chunk-000000.000000 is corrupt"),
        ("0 Ew altered, writer 4", "chunk-000000.000000 is corrupt"),
        ("0 E-w torn, 1 w active, writer 5, truncate 1", "chunk-000000.000000 is corrupt"),
        ("0 E-b, 1 b active, writer 5", "ends inside a batch"),
        ("0 Ew, 1 b-, writer 9", "ends inside a batch"),
        ("0 E-w, writer 3", "was scavenged after"),
        ("0 EwP, 1 -w, writer 8", "was scavenged after"),
    ],
)
def test_a_copy_that_may_lack_events_in_its_middle_is_refused(tmp_path: Path, files: str, text: str) -> None:
    with pytest.raises(ServiceError, match=text):
        find(tmp_path, files)


@pytest.mark.parametrize(("state", "chosen"), [("", "chunk-000000.000001"), ("altered", "chunk-000000.000000")])
def test_the_newest_intact_version_is_taken_and_other_chunks_are_not_read_yet(
    tmp_path: Path, state: str, chosen: str
) -> None:
    intact = find(tmp_path, f"0 Eww, 0.1 E-w {state}, 1 P, 2 wwww active, writer 12")
    assert (intact.log.chunks[0].name, intact.verified) == (chosen, {chosen})
    assert list(map(intact.is_whole, intact.log.chunks)) == [True, True, False]


def test_the_last_epoch_is_found_across_two_blocks(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def split_in_key(path: Path, *_range: int) -> list[bytes]:
        before, key, after = path.read_bytes().rpartition(b"epochId")
        return [before, key + after]

    monkeypatch.setattr(foreign_copy, "read_blocks", split_in_key)
    assert find(tmp_path, "0 Ew, 1 E active, writer 5").epoch.position == CHUNK_BYTES
