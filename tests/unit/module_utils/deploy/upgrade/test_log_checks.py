# SPDX-License-Identifier: GPL-3.0-or-later
"""The scan of a log for obstacles to an upgrade: each rule with its near misses, the cache, and the memory."""

from __future__ import annotations

import json
import random
import tracemalloc
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles import log_checks, survey
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles.assessment import LOSS, assess
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles.log_checks import scan_log
from tests.doubles import logs

NOT_JSON, DELETE, BEGIN, IN_TRANSACTION = 0x27, 0x2E, 0x02, 0x101
SOFT = b'{"$tb":2147483647}'


class Old(logs.Writer):
    """Writes as release 3 does."""

    version = 0

    def set_metadata(self, stream: bytes, data: bytes, flags: int = 0x127) -> None:
        self.write(b"$$" + stream, 0, data, flags=flags, kind=b"$metadata")

    def delete(self, stream: bytes) -> None:
        self.write(stream, 2**31 - 1, b"", flags=DELETE, kind=b"$streamDeleted")

    def begin(self, stream: bytes, events: int = 2, data: bytes = b"{}") -> int:
        start = self.write(stream, 0, b"", flags=BEGIN)
        for offset in range(events):
            self.write(stream, 0, data, flags=IN_TRANSACTION, part_of=(start, offset))
        return start

    def list_groups(self, *groups: tuple[str, str]) -> None:
        entries = [{"stream": stream, "group": group} for stream, group in groups]
        self.write(b"$persistentSubscriptionConfig", 0, json.dumps({"entries": entries}).encode())

    def checkpoint(self, group: bytes, number: int) -> None:
        self.write(b"$persistentsubscription-%b-checkpoint" % group, 0, b"%d" % number)

    def define(self, name: bytes, query: str, **more: object) -> None:
        state = json.dumps({"handlerType": "JS", "query": query, **more}).encode()
        self.write(b"$projections-" + name, 0, state, kind=b"$ProjectionUpdated")

    def scan(self) -> dict[str, list[str]]:
        return scan_log(self.close())["found"]


@pytest.fixture
def log(tmp_path: Path) -> Old:
    made = Old(tmp_path / "db", chunk_size=2 * 1024 * 1024)
    made.elect()
    made.write(b"$settings", 0, b'{"$userStreamAcl": {"$r": "readers", "$w": ["writers"]}}')
    return made


@pytest.mark.parametrize(
    ("data", "flags", "codes"),
    [
        (b'{"$maxCount":3,"$acl":{"$r":"ops"}}', 0x127, []),
        (b"{'$maxCount': 3}", 0x127, []),
        (b'{"$maxAge":60}', NOT_JSON, ["metadata-not-json"]),
        (b'{"$cacheControl":60,"$tb":0}', NOT_JSON, []),
        (b'{"$tb":2147483646}', 0x127, []),
        (SOFT, 0x127, ["old-soft-deletes"]),
        (b'{"$tb":2147483648}', 0x127, ["truncation-overflows"]),
        (b'{"$maxCount":2147483648}', 0x127, ["max-count-overflows"]),
        (b'{"$tb":9223372036854775808}', 0x127, ["metadata-invalid"]),
        (b'{"$tb":3000000000,"$maxCount":"2"}', NOT_JSON, ["metadata-invalid"]),
        (b'{"$maxAge":true}', 0x127, ["metadata-invalid"]),
        (b"[]", 0x127, ["metadata-invalid"]),
        (b"", 0x127, ["metadata-invalid"]),
        (b'\xef\xbb\xbf{"$tb":4}', NOT_JSON, ["metadata-not-json", "metadata-invalid"]),
        (b'{"$acl":{"$r":["ops","$all"]}}', 0x127, ["anonymous-access"]),
    ],
)
def test_metadata(log: Old, data: bytes, flags: int, codes: list[str]) -> None:
    for name in (b"last", b"replaced", b"deleted"):
        log.set_metadata(name, data, flags)
    log.set_metadata(b"replaced", b"{}")
    log.delete(b"deleted")
    # Projections replay every version of the metadata, and all else depends on the last one.
    assert log.scan() == {code: ["deleted", "last", "replaced"] if "invalid" in code else ["last"] for code in codes}


def test_a_scan_can_leave_out_what_a_later_cluster_has_written(log: Old) -> None:
    log.set_metadata(b"early", b'{"$maxAge":60}', NOT_JSON)
    fork = log.write(b"orders", 0)
    log.elect()
    log.set_metadata(b"late", b'{"$maxAge":60}', NOT_JSON)
    directory = log.close()
    assert scan_log(directory, until=fork)["found"] == {"metadata-not-json": ["early"]}
    assert scan_log(directory)["found"] == {"metadata-not-json": ["early", "late"]}


def test_large_numbers_are_right_in_records_of_release_4(log: Old) -> None:
    log.version = 1
    log.set_metadata(b"a", b'{"$tb":9223372036854775807}')
    log.set_metadata(b"b", SOFT)
    log.write(b"c", 5)
    log.checkpoint(b"c::group", 2)
    assert log.scan() == {}


@pytest.mark.parametrize("others", [0, 20], ids=["searched", "walked"])
def test_groups_behind_their_stream(log: Old, others: int) -> None:
    log.write(b"quiet", 9)  # before any group is known
    log.write(b"quiet-too", 30)
    groups = [("quiet", "slow"), ("quiet", "done"), ("a::b", "c"), ("gone", "g"), ("idle", "g")]
    groups += [(f"other{number}", "g") for number in range(others)]
    log.list_groups(*groups, ("quiet", "removed"))
    log.write(b"a::b", 4)
    log.write(b"gone", 4)
    for group, number in {b"quiet::slow": 7, b"quiet::done": 9, b"a::b::c": 0, b"gone::g": 1}.items():
        log.checkpoint(group, number)
    for group in [b"quiet::removed", *(b"other%d::g" % number for number in range(others))]:
        log.checkpoint(group, 1)
    log.list_groups(*groups)
    log.delete(b"gone")
    log.checkpoint(b"quiet::done", 0)  # as 3.4.0 does after a restart
    scan = scan_log(log.close())
    assert scan["found"] == {"subscription-skips-event": ["a::b::c (event 0)", "quiet::slow (event 7)"]}
    assert scan["caught_up"] == [("quiet", "done", 9)]


def test_the_checkpoints_that_a_new_leader_found(log: Old) -> None:
    log.checkpoint(b"s::before", 1)
    start = log.position
    log.checkpoint(b"s::g", 5)
    log.checkpoint(b"s::g", 8)
    log.elect()
    log.checkpoint(b"s::g", 20)
    assert survey.list_checkpoints_at_elections(log.close(), start) == [("s::g", 8)]


def test_transactions(log: Old) -> None:
    alone = log.begin(b"alone")
    log.elect()
    log.write(b"alone", 0)
    log.commit(alone, 1)
    mixed = log.begin(b"mixed")
    log.begin(b"abandoned")
    log.commit(mixed, 0)
    log.commit(log.begin(b"deleted"), 0)
    log.delete(b"deleted")
    log.begin(b"$$never", 1)
    log.commit(log.begin(b"$$large", 1, b'{"$tb":3000000000}'), 0)
    assert log.scan() == {
        "explicit-transactions": ["alone", "mixed"],
        "interleaved-transactions": ["mixed"],
        "metadata-in-transaction": ["large", "never"],
        "truncation-overflows": ["large"],
    }


@pytest.mark.parametrize(
    ("data", "is_hidden"),
    [
        (b'{"$tb":4}', False),
        (b'{"$tb":5}', True),
        (b'{"$maxCount":3}', False),
        (b'{"$maxCount":2}', True),
        (b'{"$maxAge":2000000000}', False),
        (b'{"$maxAge":60}', True),
    ],
)
def test_hidden_events_of_a_transaction(log: Old, data: bytes, is_hidden: bool) -> None:
    log.time -= 3650 * 86400 * logs.SECOND
    log.set_metadata(b"s", data)
    log.commit(log.begin(b"s"), 4)
    log.write(b"s", 6)
    assert ("transactions-not-scavenged" in log.scan()) == is_hidden


def test_queries(log: Old) -> None:
    log.define(b"old", "fromStreamsMatching (f).whenAny(g)")
    log.define(b"words", "// whenAny(\nfromStream('whenAny(').when({my_whenAny(s) {}})")
    for name in (b"rewritten", b"deleted", b"unlisted"):
        log.define(name, "fromAll().whenAny(f)")
    log.define(b"rewritten", "fromAll().when({$any: f})")
    log.define(b"deleted", "fromAll().whenAny(f)", deleted=True)
    log.write(b"$projections-$all", 0, b"unlisted", kind=b"$ProjectionDeleted")
    assert log.scan() == {"projection-uses-removed-function": ["old (fromStreamsMatching and whenAny)"]}


def test_events_that_are_marked_as_json(log: Old) -> None:
    good = [b"{}", b'{"a":1}', b'{\r\n  "a": 1\r\n}\n', b" [1]"]
    bad = [b"", b"5", b'"text"', b'{"a":', b"{a:1}", b"[1}"]
    for data in good + bad:
        log.write(b"s" + data, 0, data)
    log.write(b"binary", 0, b"5", flags=NOT_JSON)
    assert log.scan() == {"event-not-json": sorted(f"s{data.decode()}" for data in bad)}


def test_appends_are_measured_without_the_gap_between_chunks(log: Old) -> None:
    for stream, size in ((b"small", 500_000), (b"large", 600_000), (b"small", 500_000), (b"small", 500_000)):
        first = log.write(stream, 0, bytes(size), flags=0x23)
        log.write(stream, 1, bytes(size), flags=0x25, part_of=(first, 1))
    assert log.scan() == {"large-appends": ["large"]}


def test_hard_deletes(log: Old) -> None:
    for name in [b"with/slash", *(b"s-%03d" % number for number in range(250))]:
        log.write(name, 0)
        log.delete(name)
    log.write(b"s-007", 1)
    scan = scan_log(log.close())
    assert scan["found"] == {"written-after-delete": ["s-007"]}
    assert scan["counts"]["old-hard-deletes"] == 251
    assert scan["deleted_sample"] == [f"s-{number:03}" for number in range(0, 250, 3)]


def test_a_full_table_is_reported(log: Old, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(survey, "MOST_NAMES", 2)
    for name in (b"a", b"b", b"c"):
        log.begin(b"abandoned")
        log.commit(log.begin(name), 0)
        log.set_metadata(name, b'{"$tb":1}', NOT_JSON)
    scan = scan_log(log.close())
    assert (scan["counts"]["explicit-transactions"], scan["counts"]["metadata-not-json"]) == (2, 3)
    assert scan["unchecked"][0].startswith("Streams beyond the first")


def test_the_files_of_a_real_server(tmp_path: Path) -> None:
    (tmp_path / "indexmap").write_text("0" * 32 + "\n1\n0/0\n0,0,2bd0f314-b493-48cd-892e-102c354c2a22\n")
    (tmp_path / "2bd0f314-b493-48cd-892e-102c354c2a22").write_bytes(b"\1\1")
    found = scan_log(logs.unpack("3.4.0") / "after/db", index=tmp_path)["found"]
    assert {"old-active-chunk", "old-index-tables"} <= found.keys()
    assert "old-active-chunk" not in scan_log(logs.unpack("4.1.4") / "after/db")["found"]


@pytest.mark.parametrize("seed", range(3))
def test_a_resumed_scan_equals_a_whole_one(log: Old, tmp_path: Path, seed: int) -> None:
    chance, waiting = random.Random(seed), []
    pieces = [b"{", b"}", b'"$tb"', b":", b"3000000000", b"'", b"\xff", b",", b'"$acl"', b"[", b"]"]
    steps: list[t.Callable[[bytes], object]] = [
        lambda name: log.write(name, chance.randrange(9)),
        lambda name: log.set_metadata(name, b'{"$maxCount":1}', chance.choice([0x127, NOT_JSON])),
        lambda name: log.set_metadata(name, b"".join(chance.choices(pieces, k=5))),
        lambda name: log.write(b"$persistentSubscriptionConfig", 0, name),
        lambda name: log.checkpoint(name + b"::g", 3),
        lambda name: waiting.append(log.begin(name)),
        lambda _name: waiting and log.commit(waiting.pop(), 0),
        lambda name: log.delete(name + b"x"),
    ]
    for _round in range(15):
        for step in chance.choices(steps, k=4):
            step(chance.choice([b"a", b"b", "é".encode()]))
        assert scan_log(log.close(), cache=tmp_path / "cache") == scan_log(log.directory)


def test_the_cache_is_used_only_for_the_same_log(log: Old, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    starts, cache = [], tmp_path / "new/cache"

    def extend(found: survey.Survey, *more: t.Any) -> None:
        starts.append(found.end)
        survey.extend_survey(found, *more)

    monkeypatch.setattr(log_checks, "extend_survey", extend)
    other = log.fork(tmp_path / "other")
    log.write(b"a")
    end = scan_log(log.close(), cache=cache)["end"]
    scan_log(log.directory, cache=cache)
    other.elect()  # it was truncated, and has grown again
    other.write(b"b", 0, b"[%b]" % bytes(500))
    scan_log(other.close(), cache=cache)
    cache.write_bytes(cache.read_bytes()[:-9])
    scan_log(other.directory, cache=cache)
    assert (starts, cache.stat().st_mode & 0o777) == ([0, end, 0, 0], 0o600)


def test_ordinary_streams_take_no_memory(log: Old) -> None:
    for number in range(20_000):
        log.write(b"order-%0100d" % number)
    directory = log.close()
    tracemalloc.start()
    scan_log(directory)
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < 1_500_000  # the names alone would take 2.7 MB


@pytest.mark.parametrize(("tables", "needs_confirmation"), [(["old"], True), ([], False)])
def test_writes_after_a_delete_need_a_confirmation_in_any_hop_that_rebuilds_the_index(tables, needs_confirmation):
    found = {"written-after-delete": ["orders"], "old-index-tables": tables}
    scan: t.Any = {"found": found, "counts": {}, "caught_up": [], "unchecked": []}
    assert bool(assess("4.0.2", "4.0.3", scan).refuse(())) == needs_confirmation


def test_the_cache_is_not_used_for_another_history_with_as_many_epochs(log: Old, tmp_path: Path) -> None:
    restored = log.fork(tmp_path / "restored")
    for each, flags in ((log, 0x127), (restored, NOT_JSON)):
        each.elect()
        each.write(b"$$orders", 0, b'{"$maxAge":60}', flags=flags, kind=b"$metadata")
    assert scan_log(log.close(), cache=tmp_path / "cache")["found"] == {}
    assert scan_log(restored.close(), cache=tmp_path / "cache")["found"] == {"metadata-not-json": ["orders"]}


def test_a_deleted_stream_that_begins_again_at_0_is_found(log: Old) -> None:
    log.write(b"orders", 0)
    log.delete(b"orders")
    log.write(b"orders", 0)
    assert log.scan() == {"written-after-delete": ["orders"]}


@pytest.mark.parametrize(
    ("target", "is_affected"),
    [
        ("5.0.11", False),
        ("21.10.11", True),
        ("22.10.5", True),
        ("23.10.1", True),
        ("23.10.2", False),
        ("26.0.4", False),
    ],
)
def test_streams_with_transactions_are_named_if_the_target_can_skip_them(target: str, is_affected: bool) -> None:
    found = {"explicit-transactions": ["orders-1"]}
    scan: t.Any = {"found": found, "counts": {"explicit-transactions": 40}, "unchecked": [], "caught_up": []}
    assessed = assess("4.1.4", target, scan)
    named = "- transactions-skipped: 40 streams: orders-1 and 39 more"
    assert (named in assessed.format_section(LOSS)) is is_affected
    assert assessed.refuse([]) == []
    assert assess("4.1.4", target, {**scan, "found": {}, "counts": {}}).findings == []
