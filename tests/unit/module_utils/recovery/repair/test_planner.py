# SPDX-License-Identifier: GPL-3.0-or-later
"""Each rule that lets a repair cut a log or replace a file, on both sides of its limit. Chunks hold 100 positions."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.chunk_files import UNKNOWN, Chunk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.findings import Finding, Kind
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.structure import (
    STREAM_FILTER,
    IndexFile,
    Survey,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.tail import Tail
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair import planner
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair.types import Copy, Plan

BAD, MISSING = Kind.WRONG_CHECKSUM, Kind.MISSING
RIGHT, WRONG, THIRD = 1, 2, 3  # digests
MIDDLE, ACTIVE = "chunk-000001.000000", "chunk-000003.000000"
TABLE = "e41ccbe8-641d-4e2e-86f5-eb3edbebe78d"
FILTER = f"{TABLE}.bloomfilter"
LOSS, NO_COPY = "repair-loses-events", "cannot-repair"
RESTORED = "b@20261201T000000Z"


def chunk(first: int, last: int = 0, *, bad: Kind | None = None, version: int = 0, **fields: t.Any) -> Chunk:
    fields = {"chunk_size": 100, "used": 90, "digest": WRONG if bad else RIGHT, **fields}
    file = Chunk(f"chunk-{first:06}.{version:06}", first, max(first, last), **fields)
    return file.with_fault(bad) if bad else file


def scavenged(first: int, used: int, **fields: t.Any) -> Chunk:
    return chunk(first, version=1, is_scavenged=True, used=used, **fields)


def node(host: str, *files: Chunk | IndexFile, lacks: t.Container[int] = (), **fields: t.Any) -> Copy:
    """Return a running node whose log ends at 350. ``files`` take the place of its intact chunks 0 to 2."""
    chunks = [file for file in files if isinstance(file, Chunk)]
    for number in range(3):
        if number not in lacks and not any(file.first <= number <= file.last for file in chunks):
            chunks.append(chunk(number))
    tail = Tail(350, 350, {}, epoch=0, epoch_id="first")
    tail = tail._replace(**{name: fields.pop(name) for name in Tail._fields if name in fields})
    tables = [file for file in files if isinstance(file, IndexFile)]
    survey = Survey(Path(), Path(), sorted(chunks), fields.pop("active", chunk(3)), tail, tables)
    return Copy(host, "db", survey, **{"database": "orders", "history": "original", "runs": True, **fields})


def report(name: str, kind: Kind = Kind.DIFFERENT) -> dict[str, Finding]:
    return {name: Finding(name, kind)}


def plan(own: Copy, others: t.Sequence[Copy], **asked: t.Any) -> Plan:
    return planner.plan_repair(own, others, planner.Request("orders", **asked))


def summarize(own: Copy, others: t.Sequence[Copy], **asked: t.Any) -> str:
    """Return the code of the refusal, or else why the log is cut, or the hosts from which files come."""
    try:
        found = plan(own, others, **asked)
    except ServiceError as refusal:
        return refusal.codes[0]
    if found.safety:
        return f"{found.safety.value} {found.cut}"
    return " ".join(transfer.host for transfer in found.transfers)


B_LEADS = {"leaders": ["b/db"]}
TORN_AT_200 = {"end": 200, "active": None}
CUTS: dict[str, tuple[dict[str, t.Any], list[Copy], dict[str, t.Any], str]] = {
    "alone": ({}, [], {}, LOSS),
    "alone and accepted": ({}, [], {"may_discard": True}, "confirmed 320"),
    "nothing written is cut": ({"written": 320, "faults": report(ACTIVE, Kind.TORN)}, [], {}, "peer 320"),
    "one byte is cut": ({"written": 321}, [], {}, LOSS),
    "peer has all": ({}, [node("b")], {}, "peer 320"),
    "peer lacks one byte": ({}, [node("b", end=349, written=349)], {}, LOSS),
    "peer once had all": ({}, [node("b", end=349)], {}, LOSS),
    "peer is stopped": ({}, [node("b", runs=False)], {}, LOSS),
    "one of two peers has all": ({}, [node("b", runs=False), node("c")], {}, "peer 320"),
    "peer has no vote": ({}, [node("b")], {"replicas": ["b/db"]}, LOSS),
    "peer is of another epoch": ({}, [node("b", epoch=330, epoch_id="second")], {}, LOSS),
    "epochs are unknown": ({"epoch_id": ""}, [node("b", epoch_id="")], {}, LOSS),
    "peer is of another database": ({}, [node("b", database="shop")], B_LEADS, LOSS),
    "peer is of another history": ({}, [node("b", history=RESTORED)], B_LEADS, LOSS),
    "only a backup has all": ({}, [node("b", backup="night")], {}, LOSS),
    "peer has a bad checkpoint": ({}, [node("b", faults=report("writer.chk"))], B_LEADS, LOSS),
    "peer is corrupt before the cut": (TORN_AT_200, [node("b", chunk(1, bad=BAD))], {}, "peer 200"),
    "peer is corrupt after the cut": ({"end": 150}, [node("b", chunk(1, bad=BAD))], {}, LOSS),
    "peer is corrupt in a later chunk": ({"end": 150}, [node("b", chunk(2, bad=BAD))], {}, LOSS),
    "leader is intact": ({}, [node("b", end=310, written=310)], B_LEADS, "quorum 320"),
    "leader was not read": ({}, [node("c", runs=False)], B_LEADS, LOSS),
    "one possible leader was not read": ({}, [node("b", runs=False)], {"leaders": ["b/db", "c/db"]}, LOSS),
    "leader is corrupt before the cut": (TORN_AT_200, [node("b", chunk(1, bad=BAD))], B_LEADS, "quorum 200"),
    "leader is corrupt after the cut": (TORN_AT_200, [node("b", chunk(2, bad=BAD))], B_LEADS, "leader-corrupt"),
    "leader is reported": ({}, [node("b", reported=report(ACTIVE))], B_LEADS, "leader-corrupt"),
    "leader may be right": ({}, [node("b", reported=report(ACTIVE, Kind.UNDECIDED))], B_LEADS, "quorum 320"),
    "follower is reported": ({}, [node("b"), node("c", reported=report(ACTIVE))], B_LEADS, "quorum 320"),
    "corrupt leader is accepted": (
        TORN_AT_200,
        [node("b", chunk(2, bad=BAD))],
        {**B_LEADS, "may_discard": True},
        "confirmed 200",
    ),
    "end of an encrypted log is unknown": (
        {"active": chunk(3, is_encrypted=True), "faults": report("writer.chk")},
        [node("b")],
        B_LEADS,
        NO_COPY,
    ),
    "encrypted log is torn": ({"active": chunk(3, is_encrypted=True)}, [node("b")], B_LEADS, "quorum 320"),
}


@pytest.mark.parametrize("case", CUTS)
def test_a_torn_log_is_cut_only_if_its_events_survive_or_their_loss_is_accepted(case: str) -> None:
    own, others, asked, expected = CUTS[case]
    assert summarize(node("a", **{"end": 320, **own}), others, **asked) == expected


@pytest.mark.parametrize(
    ("may_discard", "peers", "word"), [(True, [], "DISCARDING"), (True, [node("b")], "replicate the rest")]
)
def test_the_plan_says_whether_a_cut_discards_events(may_discard: bool, peers: list[Copy], word: str) -> None:
    found = plan(node("a", end=320, faults=report(ACTIVE, Kind.TORN)), peers, may_discard=may_discard)
    (line,) = found.lines
    assert word in line
    assert found.written == 350


LATER_EPOCH = {"epoch": 150, "epoch_id": "second"}
VOTES: dict[str, tuple[list[int], dict[str, t.Any], str]] = {
    "two agree": ([RIGHT, RIGHT], {}, "peer 300"),
    "one differs": ([RIGHT], {}, NO_COPY),
    "two disagree": ([RIGHT, THIRD], {}, NO_COPY),
    "one is on its side": ([RIGHT, RIGHT, WRONG], {}, ""),
    "none was read": ([UNKNOWN, UNKNOWN], {}, ""),
    "its own was not read": ([RIGHT, RIGHT], {"active_digest": UNKNOWN}, ""),
    "they missed an election": ([RIGHT, RIGHT], LATER_EPOCH, ""),
}


@pytest.mark.parametrize("case", VOTES)
def test_the_active_chunk_is_dropped_only_if_all_peers_and_at_least_two_outvote_it(case: str) -> None:
    digests, fields, expected = VOTES[case]
    own = node("a", **{"active_digest": WRONG, **fields})
    peers = [node(host, active_digest=digest) for host, digest in zip("bcd", digests)]
    assert summarize(own, peers, is_named=True) == expected
    assert summarize(own, peers) == ""


def two(*files: Chunk | IndexFile, **fields: t.Any) -> list[Copy]:
    return [node(host, *files, **fields) for host in "bc"]


DIFFERS = chunk(1, digest=WRONG)
DIFFERENCES: dict[str, tuple[Copy, list[Copy], str]] = {
    "outvoted": (node("a", DIFFERS), two(), "b"),
    "by backups": (node("a", DIFFERS), two(backup="night"), ""),
    "by another database": (node("a", DIFFERS), two(database="shop"), ""),
    "by reported copies": (node("a", DIFFERS), two(reported=report(MIDDLE)), ""),
    "by undecided copies": (node("a", DIFFERS), two(reported=report(MIDDLE, Kind.UNDECIDED)), "b"),
    "by copies of a repaired chunk": (node("a", DIFFERS, repaired=[(1, RIGHT)]), two(), ""),
    "by unread copies": (node("a", DIFFERS), two(chunk(1, digest=UNKNOWN)), ""),
    "by encrypted copies": (node("a", DIFFERS), two(chunk(1, is_encrypted=True)), ""),
    "while it is encrypted": (node("a", DIFFERS._replace(is_encrypted=True)), two(), ""),
    "by copies that are not redacted": (node("a", chunk(1, version=1, digest=WRONG)), two(), ""),
    "by copies that are scavenged less": (node("a", scavenged(1, 40, digest=WRONG)), two(scavenged(1, 41)), ""),
    "by copies of other lengths": (node("a", DIFFERS), two(chunk(1, used=89)), "b"),
    "after an election in the chunk": (node("a", DIFFERS), two(epoch=199, epoch_id="second"), ""),
    "after an election behind it": (node("a", DIFFERS), two(epoch=200, epoch_id="second"), "b"),
    "by nodes that missed an election": (node("a", DIFFERS, epoch=300, epoch_id="second"), two(), ""),
    "known to be corrupt": (node("a", DIFFERS), [node("b", repaired=[(1, WRONG)])], "b"),
    "known to be corrupt, like one of two": (
        node("a", DIFFERS),
        [node("b", repaired=[(1, WRONG)]), node("c", chunk(1, digest=THIRD))],
        NO_COPY,
    ),
    "unread, like a missing one": (node("a", chunk(1, digest=UNKNOWN), repaired=[(1, UNKNOWN)]), [node("b")], ""),
    "corrupt, and replaced only once": (node("a", chunk(1, bad=BAD)), two(), "b"),
}


@pytest.mark.parametrize("case", DIFFERENCES)
def test_a_chunk_with_a_valid_checksum_is_replaced_only_on_the_word_of_comparable_copies(case: str) -> None:
    own, others, expected = DIFFERENCES[case]
    assert summarize(own, others, is_named=True) == expected
    assert summarize(own, others) == ("b" if own.files.faults else "")


CORRUPT = node("a", chunk(1, bad=BAD))
MERGED = node("a", chunk(0, 2, bad=BAD))
ERASED = node("a", scavenged(1, 40, bad=BAD), was_scavenged=True)
GONE = chunk(1, bad=MISSING, used=UNKNOWN, digest=UNKNOWN)
ERASED_AND_GONE = node("a", scavenged(0, 40), GONE, scavenged(2, 40), was_scavenged=True)
PROVEN = {"proven": [MIDDLE]}


def scavenging_peer(*used: int, **fields: t.Any) -> list[Copy]:
    return [node("b", *map(scavenged, range(3), used), **{"was_scavenged": True, **fields})]


DONORS: dict[str, tuple[Copy, list[Copy], str]] = {
    "intact": (CORRUPT, [node("b")], "b"),
    "none": (CORRUPT, [], NO_COPY),
    "lacks it": (CORRUPT, [node("b", lacks=[1])], NO_COPY),
    "unread": (CORRUPT, [node("b", chunk(1, digest=UNKNOWN), **PROVEN)], NO_COPY),
    "corrupt too": (CORRUPT, [node("b", chunk(1, bad=BAD, digest=THIRD), **PROVEN)], NO_COPY),
    "lacks its start": (node("a", chunk(0, 2, bad=BAD)), [node("b", lacks=[0])], NO_COPY),
    "lacks its middle": (node("a", chunk(0, 2, bad=BAD)), [node("b", lacks=[1])], NO_COPY),
    "lacks its end": (node("a", chunk(0, 2, bad=BAD)), [node("b", lacks=[2])], NO_COPY),
    "has all parts": (node("a", chunk(0, 2, bad=BAD)), [node("b")], "b b b"),
    "one part is unread": (node("a", chunk(0, 2, bad=BAD)), [node("b", chunk(2, digest=UNKNOWN))], NO_COPY),
    "one part is reported": (node("a", chunk(0, 2, bad=BAD)), [node("b", reported=report(MIDDLE))], NO_COPY),
    "one part is distrusted": (node("a", chunk(0, 2, bad=BAD), repaired=[(1, RIGHT)]), [node("b")], NO_COPY),
    "merged with the active chunk": (node("a", chunk(2, bad=BAD)), [node("b", chunk(2, 3))], NO_COPY),
    "encrypted": (CORRUPT, [node("b", chunk(1, is_encrypted=True))], NO_COPY),
    "for an encrypted one": (node("a", chunk(1, bad=BAD, is_encrypted=True)), [node("b")], NO_COPY),
    "encrypted original": (CORRUPT, [node("b", chunk(1, is_encrypted=True), **PROVEN)], "b"),
    "other database": (CORRUPT, [node("b", database="shop")], NO_COPY),
    "other history": (CORRUPT, [node("b", history=RESTORED)], NO_COPY),
    "original of another history": (CORRUPT, [node("b", history=RESTORED, **PROVEN)], "b"),
    "peer of an unknown database": (CORRUPT, [node("b", database="")], "b"),
    "backup of an unknown database": (CORRUPT, [node("b", database="", backup="night")], NO_COPY),
    "missed an election": (node("a", chunk(1, bad=BAD), **LATER_EPOCH), [node("b")], NO_COPY),
    "older backup": (node("a", chunk(1, bad=BAD), **LATER_EPOCH), [node("b", backup="night")], "b"),
    "has the corrupt records": (CORRUPT, [node("b", DIFFERS)], NO_COPY),
    "has the corrupt records of a peer": (node("a", GONE), [node("b", chunk(1, bad=BAD)), node("c", DIFFERS)], NO_COPY),
    "has those that a peer had": (node("a", GONE), [node("b", DIFFERS), node("c", repaired=[(1, WRONG)])], "c"),
    "disagree": (CORRUPT, [node("b"), node("c", chunk(1, digest=THIRD))], NO_COPY),
    "disagree with the original": (CORRUPT, [node("b", chunk(1, digest=THIRD)), node("c", **PROVEN)], "c"),
    "original before a scavenged one": (CORRUPT, [node("b", scavenged(1, 40)), node("c", **PROVEN)], "c"),
    "scavenged furthest": (CORRUPT, [node("b"), node("c", scavenged(1, 40, digest=THIRD))], "c"),
    "node before a backup": (CORRUPT, [node("b", backup="night"), node("c")], "c"),
    "scavenged as far": (ERASED, [node("b", scavenged(1, 40))], "b"),
    "scavenged less": (ERASED, [node("b", scavenged(1, 41))], NO_COPY),
    "not scavenged": (ERASED, [node("b", chunk(1, used=40))], NO_COPY),
    "not redacted": (node("a", chunk(1, version=1, bad=BAD)), [node("b")], NO_COPY),
    "partly scavenged": (
        node("a", scavenged(0, 200, last=1, bad=BAD)),
        [node("b", scavenged(0, 40))],
        NO_COPY,
    ),
    "gone, never scavenged": (node("a", GONE), [node("b")], "b"),
    "gone, the rest as far": (ERASED_AND_GONE, scavenging_peer(40, 90, 40), "b"),
    "gone, one before less far": (ERASED_AND_GONE, scavenging_peer(41, 10, 30), NO_COPY),
    "gone, one after less far": (ERASED_AND_GONE, scavenging_peer(30, 10, 41), NO_COPY),
    "gone, peer never scavenged": (ERASED_AND_GONE, scavenging_peer(40, 40, 40, was_scavenged=False), NO_COPY),
    "gone, from a backup": (ERASED_AND_GONE, scavenging_peer(40, 40, 40, backup="night"), NO_COPY),
    "footer gone, from a backup": (
        node("a", scavenged(1, UNKNOWN, bad=BAD), was_scavenged=True),
        [node("b", scavenged(1, UNKNOWN), backup="night")],
        NO_COPY,
    ),
    "footer gone, the rest as far": (
        node("a", scavenged(1, UNKNOWN, bad=BAD), was_scavenged=True),
        [node("b", scavenged(1, 40), was_scavenged=True)],
        "b",
    ),
    "footer of an unscavenged one gone": (
        node("a", chunk(1, bad=BAD, used=UNKNOWN), was_scavenged=True),
        [node("b")],
        "b",
    ),
    "gone, merged with the next": (node("a", GONE, was_scavenged=True), [node("b", chunk(1, 2))], NO_COPY),
    "gone, another of the peer is corrupt": (
        ERASED_AND_GONE,
        [node("b", chunk(0, bad=BAD), scavenged(1, 40), scavenged(2, 40), was_scavenged=True)],
        "b",
    ),
    "gone, merged by the peer and less far": (
        node("a", chunk(0, bad=MISSING), scavenged(1, 40), scavenged(2, 40), was_scavenged=True),
        [node("b", scavenged(1, 81, last=2), was_scavenged=True)],
        NO_COPY,
    ),
    "gone, merged by the peer and as far": (
        node("a", chunk(0, bad=MISSING), scavenged(1, 40), scavenged(2, 40), was_scavenged=True),
        [node("b", scavenged(1, 80, last=2), was_scavenged=True)],
        "b",
    ),
    "gone, merged by the peer with the next": (
        ERASED_AND_GONE,
        [node("b", scavenged(0, 40), scavenged(1, 80, last=2), was_scavenged=True)],
        "b",
    ),
    "epoch of the peer is unreadable": (CORRUPT, [node("b", epoch=-1, epoch_id="")], "b"),
    "original merged with the next": (CORRUPT, [node("b", chunk(1, 2), history=RESTORED, **PROVEN)], NO_COPY),
    "original of one part": (node("a", chunk(1, 2, bad=BAD)), [node("b", history=RESTORED, **PROVEN)], NO_COPY),
    "disagree on one part": (node("a", chunk(1, 2, bad=BAD)), [node("b"), node("c", chunk(2, digest=THIRD))], NO_COPY),
    "first part is unread": (MERGED, [node("b", chunk(0, digest=UNKNOWN))], NO_COPY),
    "disagree on the first part": (MERGED, [node("b"), node("c", chunk(0, digest=THIRD))], NO_COPY),
    "original of the last part": (node("a", chunk(0, 1, bad=BAD)), [node("b", history=RESTORED, **PROVEN)], NO_COPY),
    "first part is not scavenged": (
        node("a", scavenged(0, 200, last=1, bad=BAD)),
        [node("b", scavenged(1, 40))],
        NO_COPY,
    ),
    "gone, merged with the one before": (node("a", GONE, was_scavenged=True), [node("b", chunk(0, 1))], NO_COPY),
    "own epoch is unreadable": (node("a", chunk(1, bad=BAD), epoch=-1, epoch_id=""), [node("b")], "b"),
    "ID of its epoch is unreadable": (CORRUPT, [node("b", epoch_id="")], "b"),
    "gone, merged and as far": (
        node(
            "a",
            GONE._replace(name="chunk-000000.000000", first=0, last=0),
            scavenged(1, 80, last=2),
            was_scavenged=True,
        ),
        scavenging_peer(40, 50, 30),
        "b",
    ),
}


@pytest.mark.parametrize("case", DONORS)
def test_a_corrupt_chunk_is_replaced_only_by_a_copy_with_the_same_events(case: str) -> None:
    own, others, expected = DONORS[case]
    assert summarize(own, others) == expected


@pytest.mark.parametrize(("lacks", "expected"), [([], "b b b b"), ([1], NO_COPY), ([2], NO_COPY)])
def test_a_merged_chunk_is_not_replaced_by_files_with_a_gap(lacks: list[int], expected: str) -> None:
    longer: dict[str, t.Any] = {"active": chunk(4), "end": 450, "written": 450}
    assert (
        summarize(node("a", chunk(0, 3, bad=BAD), **longer), [node("b", chunk(3), lacks=lacks, **longer)]) == expected
    )


def test_only_a_replacement_that_is_not_the_original_is_checked_for_erased_events() -> None:
    original = plan(ERASED, [node("b", chunk(1, version=2), proven=["chunk-000001.000002"])])
    assert (original.unproven, original.repaired) == ([], [(1, WRONG)])
    assert [transfer.key.name for transfer in original.transfers] == ["chunk-000001.000001"]
    other = plan(ERASED, [node("b", scavenged(1, 40)._replace(name="chunk-000001.000002"))])
    assert (other.unproven, other.repaired, other.leaving) == (["chunk-000001.000001"], [], [])
    assert [transfer.key.name for transfer in other.transfers] == ["chunk-000001.000002"]


def test_the_state_of_the_scavenge_goes_with_a_chunk_whose_erased_events_are_unknown() -> None:
    assert list(map(str, plan(ERASED_AND_GONE, scavenging_peer(40, 40, 40)).leaving)) == ["index/scavenging"]


def test_records_that_were_right_are_not_recorded_as_corrupt() -> None:
    """Only the footer was damaged. Otherwise all copies of the chunk would be distrusted from then on."""
    assert plan(node("a", chunk(1, bad=BAD, digest=RIGHT)), [node("b", **PROVEN)]).repaired == []


def test_a_chunk_is_not_replaced_by_two_overlapping_files() -> None:
    own = node("a", chunk(0, bad=BAD), chunk(2, bad=BAD))
    others = [node("b", chunk(0, 1), lacks=[2]), node("c", chunk(1, 2), lacks=[0])]
    assert summarize(own, others) == NO_COPY


def test_a_merged_file_does_not_cover_a_chunk_that_is_already_replaced() -> None:
    own = node("a", chunk(1, bad=BAD), chunk(2, bad=BAD))
    assert summarize(own, [node("b", lacks=[2], **PROVEN), node("c", chunk(0, 2))]) == NO_COPY


def index_file(name: str = TABLE, *, bad: bool = False, **fields: t.Any) -> IndexFile:
    fields = {"md5": "a" * 32, "digest": WRONG if bad else RIGHT, **fields}
    return IndexFile(name, Finding(f"index/{name}", BAD) if bad else None, **fields)


BAD_TABLE, ODD_FILTER = index_file(bad=True), index_file(FILTER, digest=WRONG)
REBUILD = "rebuild"
INDEXES: dict[str, tuple[IndexFile, list[Copy], str]] = {
    "same table": (BAD_TABLE, [node("b", index_file("f" * 36))], "b"),
    "only its checksum differs": (index_file(bad=True, digest=RIGHT), [node("b", index_file())], "b"),
    "other table": (BAD_TABLE, [node("b", index_file(md5="b" * 9 + "a" * 23))], REBUILD),
    "checksum is corrupt": (BAD_TABLE, [node("b", index_file(md5="b" * 8 + "a" * 24))], "b"),
    "its filter": (BAD_TABLE, [node("b", index_file(FILTER))], REBUILD),
    "corrupt copy": (BAD_TABLE, [node("b", BAD_TABLE)], REBUILD),
    "reported copy": (BAD_TABLE, [node("b", index_file(), reported=report(f"index/{TABLE}"))], REBUILD),
    "copies disagree": (BAD_TABLE, [node("b", index_file()), node("c", index_file(digest=THIRD))], REBUILD),
    "same name in a backup": (BAD_TABLE, [node("b", index_file(md5=""), backup="night")], "b"),
    "other name in a backup": (BAD_TABLE, [node("b", index_file("f" * 36), backup="night")], REBUILD),
    "intact table": (index_file(digest=WRONG), two(index_file()), ""),
    "outvoted filter": (ODD_FILTER, two(index_file(FILTER)), "b"),
    "filter against one": (ODD_FILTER, [node("b", index_file(FILTER))], ""),
    "filter against two others": (ODD_FILTER, [*two(index_file(FILTER)), node("d", index_file(FILTER, digest=3))], ""),
    "filters of other sizes": (ODD_FILTER, two(index_file(FILTER, bits=8)), ""),
    "corrupt filter": (index_file(FILTER, bad=True), [node("b", index_file(FILTER, bits=8))], "b"),
    "agreed filter": (index_file(FILTER), two(index_file(FILTER)), ""),
    "unread filter": (index_file(FILTER, digest=UNKNOWN), two(index_file(FILTER)), ""),
    "filter of its size first": (
        index_file(FILTER, bad=True),
        [node("b", index_file(FILTER, bits=8, digest=THIRD)), node("c", index_file(FILTER))],
        "c",
    ),
    "equally corrupt filter": (index_file(FILTER, bad=True), [node("b", ODD_FILTER)], f"index/{FILTER}"),
    "stream filter": (index_file(STREAM_FILTER, bad=True), two(index_file(STREAM_FILTER)), "index/stream-existence"),
}


@pytest.mark.parametrize("case", INDEXES)
def test_an_index_file_is_replaced_only_by_the_same_one(case: str) -> None:
    file, others, expected = INDEXES[case]
    found = plan(node("a", file), others, is_named=True)
    done = [*(transfer.host for transfer in found.transfers), *map(str, found.leaving)]
    assert " ".join([*done, *([REBUILD] if found.rebuilds_index else [])]) == expected
    assert found.fixed == ([file.key] if expected else [])


def test_a_reported_filter_is_removed_but_a_reported_table_stays() -> None:
    own = node("a", index_file(), index_file(FILTER), reported=report(f"index/{FILTER}") | report(f"index/{TABLE}"))
    found = plan(own, [])
    assert (list(map(str, found.leaving)), found.rebuilds_index) == ([f"index/{FILTER}"], False)
    assert TABLE in found.left


def test_a_corrupt_checkpoint_is_reset_without_a_cut() -> None:
    found = plan(node("a", active=None, faults=report("writer.chk")), [], is_named=True)
    assert (found.fixed, found.cut) == (["writer.chk"], None)
    assert plan(node("a", faults=report("writer.chk")), []).fixed == ["writer.chk"]


def test_an_outvoted_filter_is_replaced_only_on_a_named_host() -> None:
    assert plan(node("a", ODD_FILTER), two(index_file(FILTER))).steps == []


def test_an_index_that_is_rebuilt_gets_no_table_but_the_log_gets_its_chunk() -> None:
    own = node("a", chunk(1, bad=BAD), BAD_TABLE, index_file("f" * 36, bad=True, md5="b" * 32))
    found = plan(own, [node("b", index_file())])
    assert found.rebuilds_index
    assert [transfer.key.name for transfer in found.transfers] == [MIDDLE]


def test_the_operator_is_told_which_other_nodes_have_the_corrupt_records() -> None:
    others = [node("b", **PROVEN), node("c", DIFFERS), node("d", chunk(2, digest=WRONG))]
    (note,) = plan(CORRUPT, others).notes
    assert note.startswith("c/db has the same corrupt records")


@pytest.mark.parametrize("is_proven", [False, True])
def test_a_new_scavenge_is_advised_unless_the_replacement_is_the_original(is_proven: bool) -> None:
    own = node("a", scavenged(1, UNKNOWN, bad=BAD), was_scavenged=True)
    found = plan(own, scavenging_peer(40, 40, 40, proven=["chunk-000001.000001"] if is_proven else []))
    assert any("stay erased" in note for note in found.notes) == bool(found.leaving) == (not is_proven)


def test_the_plan_names_the_intact_chunks_that_a_merged_one_replaces_too() -> None:
    assert "replace chunks 0 to 2 from b/db" in plan(CORRUPT, [node("b", chunk(0, 2))]).lines[0]


def test_a_cut_repairs_the_torn_chunk_that_verify_data_has_reported() -> None:
    torn = report(ACTIVE, Kind.TORN)
    found = plan(node("a", end=320, faults=torn, reported=torn), [node("b")])
    assert (found.fixed, found.left) == ([ACTIVE], "")


@pytest.mark.parametrize(("digest", "loss"), [(RIGHT, "2 events"), (WRONG, "the log from position 300")])
def test_the_operator_is_asked_to_accept_all_that_a_cut_discards(digest: int, loss: str) -> None:
    own = node("a", end=320, loss="2 events", active_digest=digest)
    with pytest.raises(ServiceError, match=f"would discard {loss}"):
        plan(own, two(active_digest=RIGHT, runs=False), is_named=True)


@pytest.mark.parametrize("runs", [False, True])
@pytest.mark.parametrize("needs_outage", [False, True])
def test_the_command_that_accepts_a_loss_accepts_no_needless_outage(runs: bool, needs_outage: bool) -> None:
    with pytest.raises(ServiceError) as refusal:
        plan(node("a", end=320, runs=runs), [], needs_outage=needs_outage)
    assert ("stop_cluster" in str(refusal.value)) == (runs and needs_outage)


@pytest.mark.parametrize(("cut", "expected"), [(100, "quorum 100"), (150, NO_COPY), (200, "quorum 200")])
def test_no_cut_lies_inside_a_scavenged_replacement(cut: int, expected: str) -> None:
    own, scavenged_peer = node("a", chunk(1, bad=BAD), end=cut), node("b", scavenged(1, 50))
    assert summarize(own, [scavenged_peer], **B_LEADS) == expected
    assert summarize(own, [node("b")], **B_LEADS) == f"quorum {cut}"
    assert summarize(node("a", end=cut), [scavenged_peer], **B_LEADS) == f"quorum {cut}"
