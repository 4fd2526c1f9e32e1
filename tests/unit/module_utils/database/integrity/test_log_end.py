# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a log really ends. A repair cuts it there, and tells from ``written`` whether that drops records."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import chunk_files
from ansible_collections.eventstore.cluster.plugins.module_utils.database.checkpoints import Checkpoints
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Finding, Kind
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import tail
from tests.doubles.corruption import flip, shorten
from tests.doubles.database import complete, header
from tests.doubles.logs import Writer, unpack

Fields = dict[str, t.Any]
FIRST, SECOND, THIRD = map(chunk_files.format_name, range(3))
SCAVENGED, ENCRYPTED, CORRUPT = {"is_scavenged": True}, {"is_encrypted": True}, {"fault": Finding("", Kind.TORN)}
BAD_WRITER, BAD_CHASER = {"writer.chk": Kind.NOT_AT_END}, {"chaser.chk": Kind.INSIDE_RECORD}
BAD_TRUNCATE = {"truncate.chk": Kind.OUTSIDE_LOG}
WHOLE_BATCH, OPEN_BATCH, UNCOMMITTED = 0x127, 0x123, 0x3


def check(db: Path, given: Fields) -> tail.Tail:
    """Check a log with chunks of 1000 bytes, whose last events are at 1000, 1300, 1600, 2000 and 2300.

    ``given`` can have: checkpoints; the ``chunks`` that exist; by name, what is known of a chunk; the position of a
    ``torn`` record; that of an ``open`` batch, and its ``flags``; and the ``size`` of the last file.
    With ``elects``, an epoch follows the events.
    """
    writer = Writer(db, chunk_size=1000)
    writer.elect()
    for _event in range(7):
        flags = given.get("flags", OPEN_BATCH) if writer.position == given.get("open") else WHOLE_BATCH
        writer.write(b"orders", data=bytes(199), flags=flags)
    if given.get("elects"):
        writer.elect()
    writer.close()
    if "torn" in given:
        flip(db / chunk_files.format_name(given["torn"] // 1000), 128 + given["torn"] % 1000)
    if "size" in given:
        shorten(db / THIRD, given["size"])
    names = given.get("chunks", [FIRST, SECOND, THIRD])
    files = [chunk_files.describe(db / name)._replace(**given.get(name, {})) for name in names]
    defaults = {"writer": 2600, "chaser": given.get("writer", 2600), "epoch": 0, "truncate": -1}
    positions = {f"{name}.chk": given.get(name, default) for name, default in defaults.items()}
    readable = {name: position for name, position in positions.items() if position is not None}
    return tail.check(db, files, Checkpoints(readable, given.get("faults", {})))


TWO: Fields = {"chunks": [FIRST, SECOND]}
SPANNING: Fields = {"open": 1600, "torn": 2000}
ENDS: dict[str, tuple[Fields, int, int, dict[str, Kind]]] = {
    "intact": ({}, 2600, 2600, {}),
    "no files": ({"chunks": [], "writer": None}, 0, 0, {}),
    "all chunks are lost": ({"chunks": []}, 0, 2600, {FIRST: Kind.MISSING}),
    "the active chunk is lost": (TWO, 2000, 2600, {THIRD: Kind.ACTIVE_MISSING}),
    "the active chunk is lost in a batch": (
        {**TWO, "open": 1600, "chaser": 1600},
        1600,
        2600,
        {THIRD: Kind.ACTIVE_MISSING},
    ),
    "the active chunk is corrupt": ({THIRD: CORRUPT}, 2600, 2600, {THIRD: Kind.TORN}),
    "encrypted": ({THIRD: ENCRYPTED, "torn": 2000}, 2600, 2600, {}),
    "encrypted, without a writer": ({THIRD: ENCRYPTED, "writer": None}, 0, 0, {}),
    "a new node truncates all": ({"chunks": [FIRST], "writer": 5, "truncate": 0}, 5, 5, {}),
    "an old node would truncate all": ({"truncate": 0}, 2600, 2600, {"truncate.chk": Kind.ZERO_TRUNCATE}),
    "a truncation removes the tear": ({"truncate": 2300, "torn": 2300}, 2600, 2600, {}),
    "a truncation removes nothing": ({"truncate": 2600, "torn": 2300}, 2300, 2600, {THIRD: Kind.TORN}),
    "a truncation after the end": ({"truncate": 2601}, 2600, 2600, BAD_TRUNCATE),
    "a truncation before the start": ({"truncate": -2}, 2600, 2600, BAD_TRUNCATE),
    "no writer": ({"writer": None, "truncate": 2300}, 2600, 2600, BAD_WRITER),
    "the node has written on": ({"writer": 2300}, 2300, 2300, {}),
    "the node has begun another chunk": ({"writer": 1600}, 1600, 1600, {}),
    "the writer is a whole chunk behind": ({"writer": 1000}, 2600, 2600, BAD_WRITER),
    "the writer is behind the chaser": ({"writer": 2300, "chaser": 2600}, 2600, 2600, BAD_WRITER),
    "the writer is a chunk before the chaser": ({"writer": 1600, "chaser": 2600}, 2600, 2600, BAD_WRITER),
    "the writer begins a corrupt chunk": ({"writer": 2000, THIRD: CORRUPT}, 2600, 2600, {THIRD: Kind.TORN}),
    "only the chaser shows the loss": ({"writer": 5, "chaser": 2600, "torn": 2300}, 2300, 2600, BAD_WRITER),
    "no chaser": ({"chaser": None}, 2600, 2600, {}),
    "the chaser is inside a record": ({"chaser": 1301}, 2600, 2600, BAD_CHASER),
    "the chaser is after the end": ({"chaser": 2601}, 2600, 2600, BAD_CHASER),
    "the chaser ends a chunk": ({"chaser": 1900}, 2600, 2600, {}),
    "the chaser begins a torn chunk": ({"chaser": 1000, "torn": 1000}, 2600, 2600, {}),
    "the chaser follows a torn record": ({"chaser": 1600, "torn": 1300}, 2600, 2600, {}),
    "the chaser is in a corrupt chunk": ({"chaser": 1301, SECOND: CORRUPT}, 2600, 2600, {}),
    "the chaser is in a scavenged chunk": ({"chaser": 1899, SECOND: SCAVENGED}, 2600, 2600, {}),
    "the chaser is in an encrypted chunk": ({"chaser": 1301, SECOND: ENCRYPTED}, 2600, 2600, {}),
    "complete": ({**TWO, "writer": 2000, "chaser": 1900}, 2000, 2000, {}),
    "complete, and left to its checksum": ({**TWO, "writer": 2000, "torn": 1300}, 2000, 2000, {}),
    "complete, with a wrong chaser": ({**TWO, "writer": 2000, "chaser": 1301}, 2000, 2000, BAD_CHASER),
    "complete, with a wrong writer": ({**TWO, "writer": 1301}, 2000, 2000, BAD_WRITER),
    "complete and torn": ({**TWO, "writer": 1001, "torn": 1600}, 1600, 1600, BAD_WRITER),
    "scavenged": ({**TWO, SECOND: SCAVENGED, "writer": 2000, "chaser": 1301}, 2000, 2000, {}),
    "scavenged, and not yet chased": ({**TWO, SECOND: SCAVENGED, "writer": 2000, "chaser": 1000}, 2000, 2000, {}),
    "the rest of a batch is lost": ({**TWO, "open": 1600}, 1600, 2600, {THIRD: Kind.ACTIVE_MISSING}),
    "torn in a transaction": ({"open": 2300, "flags": UNCOMMITTED, "writer": 2900}, 2600, 2900, {THIRD: Kind.TORN}),
    "the end of the chunk was never written": ({"writer": 3000}, 2600, 3000, {THIRD: Kind.TORN}),
    "the file is cut short": ({"size": 128 + 450}, 2300, 2600, {THIRD: Kind.TORN}),
    "torn in a batch": ({"open": 2300, "writer": 2900}, 2300, 2900, {THIRD: Kind.TORN}),
    "torn at the start of the chunk": ({"torn": 2000}, 2000, 2600, {THIRD: Kind.TORN}),
    "torn in a batch that spans chunks": (SPANNING, 1600, 2600, {THIRD: Kind.TORN}),
    "a scavenge has left half a batch": ({**SPANNING, SECOND: SCAVENGED}, 2000, 2600, {THIRD: Kind.TORN}),
    "corruption looks like half a batch": ({**SPANNING, SECOND: CORRUPT}, 2000, 2600, {THIRD: Kind.TORN}),
}


@pytest.mark.parametrize("case", ENDS)
def test_the_end_keeps_each_whole_batch_and_hides_no_loss(tmp_path: Path, case: str) -> None:
    given, *expected = ENDS[case]
    found = check(tmp_path, given)
    assert [found.end, found.written, {name: fault.kind for name, fault in found.faults.items()}] == expected


EPOCHS: dict[str, tuple[Fields, int, Kind | None]] = {
    "intact": ({}, 0, None),
    "at the writer": ({"elects": True, "epoch": 2600}, 2600, None),
    "after the writer": ({"elects": True, "epoch": 2600, "writer": 2300}, -1, Kind.NO_EPOCH),
    "at the end of the last chunk": ({**TWO, "writer": 2000, "epoch": 2000}, -1, Kind.NO_EPOCH),
    "just before it, after a scavenge": ({"elects": True, "epoch": 2599, THIRD: SCAVENGED}, -1, Kind.NO_EPOCH),
    "none": ({"epoch": -1}, -1, None),
    "an empty log": ({"chunks": [FIRST], "writer": 0, "torn": 0}, -1, None),
    "a lost checkpoint": (
        {"epoch": None, "faults": {"epoch.chk": Finding("epoch.chk", Kind.MISSING)}},
        -1,
        Kind.MISSING,
    ),
    "an event": ({"epoch": 1000}, -1, Kind.NO_EPOCH),
    "negative": ({"epoch": -2}, -1, Kind.NO_EPOCH),
    "at the end": ({"epoch": 2600}, -1, Kind.NO_EPOCH),
    "after all chunks": ({"epoch": 3000}, -1, Kind.NO_EPOCH),
    "in the torn part": ({"epoch": 2300, "torn": 2300}, -1, None),
    "archived": ({"chunks": [SECOND, THIRD]}, 0, None),
    "in a corrupt chunk": ({"epoch": 1000, SECOND: CORRUPT}, 1000, None),
    "in an encrypted chunk": ({"epoch": 1000, SECOND: ENCRYPTED}, 1000, None),
}


@pytest.mark.parametrize("case", EPOCHS)
def test_the_epoch_checkpoint_is_blamed_only_if_it_is_known_to_be_wrong(tmp_path: Path, case: str) -> None:
    given, *expected = EPOCHS[case]
    found = check(tmp_path, given)
    fault = found.faults.get("epoch.chk")
    assert [found.epoch, fault.kind if fault else None] == expected


def test_an_epoch_is_found_after_a_corrupt_record(tmp_path: Path) -> None:
    writer = Writer(tmp_path, chunk_size=1000)
    writer.elect()
    epoch = writer.elect()
    writer.write(b"orders", data=bytes(800))
    flip(writer.close() / FIRST, 128)
    files = [chunk_files.describe(tmp_path / name) for name in (FIRST, SECOND)]
    assert tail.check(tmp_path, files, Checkpoints({"writer.chk": writer.position, "epoch.chk": epoch}, {})).epoch_id


def test_a_scavenged_chunk_is_read_through_its_map() -> None:
    db = unpack("26.1.0-scavenged") / "node1"
    file = next(file for file in map(chunk_files.describe, sorted(db.glob("chunk-*"))) if file.is_scavenged)
    *_earlier, last = tail.read_records(db, file)
    assert [record.position for record in tail.read_records(db, file, last.position, is_exact=True)] == [last.position]


def test_a_complete_chunk_without_records_can_end_the_log(tmp_path: Path) -> None:
    (tmp_path / FIRST).write_bytes(complete(header(0, 0, 1000)))
    checkpoints = Checkpoints({"writer.chk": 1300, "chaser.chk": 1300, "epoch.chk": -1}, {})
    assert tail.check(tmp_path, [chunk_files.describe(tmp_path / FIRST)], checkpoints).end == 1000
