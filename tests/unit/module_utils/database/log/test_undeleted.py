# SPDX-License-Identifier: GPL-3.0-or-later
"""A scavenge must not repeat a deletion that was undone after its scavenge point."""

from __future__ import annotations

import contextlib
import itertools
import json
import sqlite3
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import (
    event_selection,
    messages,
    reader,
    summary,
    undeleted,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import Point
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge as operation
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import server_scavenge
from tests.doubles import logs

SOFT, REOPENED = {"$tb": 2**63 - 1}, {"$tb": 25}


def write_point(writer: logs.Writer) -> int:
    position = writer.write(b"$scavengePoints")
    writer.write(b"next-chunk", data=bytes(3990))
    return position


def write_log(
    db: Path, then: object, later: list[object], first: int = 0, stream: bytes = b"s"
) -> tuple[logs.Writer, int]:
    writer = logs.Writer(db, chunk_size=4096)
    writer.elect()
    for number in range(first, 25):
        writer.write(stream, number)
    writer.write(b"$$" + stream, 0, json.dumps(then).encode())
    point = write_point(writer)
    for number, metadata in enumerate(later, start=1):
        writer.write(b"$$" + stream, number, json.dumps(metadata).encode())
    writer.close()
    return writer, point


@pytest.mark.parametrize(
    ("then", "later", "is_lost"),
    [
        (SOFT, [{}, REOPENED, {}], True),
        (SOFT, [REOPENED, {"$tb": 5}], True),
        (SOFT, [REOPENED], False),
        (SOFT, [{}, REOPENED, {}, SOFT], False),
        (SOFT, [], False),
        ({"$tb": 5}, [{"$tb": 4}], True),
        ({"$tb": 5}, [{"$tb": 6}], False),
        ({"$maxCount": 24}, [{}], True),
        ({"$maxCount": 25}, [{}], False),
        ({"$maxAge": 10}, [{"$maxAge": 1000}], True),
        ({"$maxCount": 2}, [{"$maxCount": 0}], True),
        ({"$maxAge": 10}, [{"$maxAge": -1}], True),
        ({"$maxAge": 100}, [{}], False),
        # The first event is 26 s old at the point, and 28 s at the end of the log.
        ({"$maxAge": 26}, [{}], False),
        ({"$maxAge": 25}, [{"$maxAge": 28}], True),
        ({"$maxAge": 25}, [{"$maxAge": 27}], False),
        ({"$maxCount": 2, "$maxAge": 100}, [{"$maxAge": 100}], True),
        ({"$maxCount": 100, "$maxAge": 10}, [{"$maxCount": 100}], True),
        (SOFT, [{}], True),
    ],
)
def test_only_visible_events_count(tmp_path: Path, then: object, later: list[object], is_lost: bool) -> None:
    write_log(tmp_path, then, later)
    assert bool(undeleted.find_endangered(Log(tmp_path), tmp_path)) == is_lost


@pytest.mark.parametrize(
    ("stream", "is_protected"),
    [
        *((name, True) for name in (b"$audit", b"$persistentsubscription-a::b-parked", b"$projections-p-result")),
        *((name, False) for name in (b"$stats-10.0.0.1:2113", b"$scavenges-1", b"$projections-p-checkpoint")),
        (b"$ce-order", True),
    ],
)
def test_only_the_servers_housekeeping_is_exempt(tmp_path: Path, stream: bytes, is_protected: bool) -> None:
    _writer, point = write_log(tmp_path, {"$tb": 5}, [{}], stream=stream)
    assert bool(undeleted.find_endangered(Log(tmp_path), tmp_path)) == is_protected
    assert summary.summarize(Log(tmp_path), 0, point)["deletion_count"] == is_protected


def test_inspect_warns_if_a_scavenge_has_erased_the_whole_span() -> None:
    before, after = (Log(logs.unpack("4.1.4") / copy / "db") for copy in ("after", "scavenged"))
    left = {event.position for event in after.read_events()}
    time = max(event.time for event in before.read_events() if event.position not in left)
    selection = event_selection.select(after, Point(time, is_time=True), Point(time + 1, is_time=True))
    assert summary.summarize_selection(selection, selection.read())["scavenged_until"]


def test_events_that_are_already_gone_do_not_count(tmp_path: Path) -> None:
    write_log(tmp_path, SOFT, [{}, REOPENED, {}], first=24)
    assert undeleted.find_endangered(Log(tmp_path), tmp_path) is None


@pytest.mark.parametrize("journal", ["delete", "wal"])
def test_a_newer_point_helps_unless_the_node_has_begun_the_old_one(tmp_path: Path, journal: str) -> None:
    writer, point = write_log(tmp_path, SOFT, [{}, REOPENED, {}])
    write_point(writer)
    log, state = Log(writer.close()), tmp_path / undeleted.STATE
    assert undeleted.find_endangered(log, tmp_path) is None
    state.parent.mkdir()
    state.write_bytes((logs.unpack("26.1.0") / "later/db/index" / undeleted.STATE).read_bytes())
    with contextlib.closing(sqlite3.connect(state, isolation_level=None)) as server:
        server.execute("PRAGMA journal_mode=delete")
        server.execute("UPDATE Checkpoint SET value = replace(value, '100799', '1')")
        server.execute(f"PRAGMA journal_mode={journal}")
        server.execute(
            "UPDATE Checkpoint SET value = replace(replace(value, ':1,', ?), 'Done', 'Calculating')", [f":{point},"]
        )
        assert undeleted.find_endangered(log, tmp_path) == (log.find_next(point), [b"s"], True)


def test_the_scavenge_is_refused_unless_the_loss_is_accepted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_log(tmp_path, SOFT, [{}, REOPENED, {}])
    admin, machine = mock.MagicMock(version="26.1.0"), mock.MagicMock()
    monkeypatch.setattr(f"{operation.__name__}.Admin.of", lambda *_given: admin)
    machine.open_files.return_value = server_scavenge.NodeFiles(tmp_path, tmp_path, tmp_path)
    machine.find_corruption.return_value = {}
    machine.stops.target.return_value.name = "es1/database"
    params = {"name": "es1/database", "user": "", "password": "", "state": "scavenged", "every": 0}
    with pytest.raises(ServiceError, match="in 1 stream: s") as raised:
        operation.run(params, check=False, machine=machine)
    assert (raised.value.codes, admin.send.called) == (("scavenge-repeats-deletion",), False)
    assert operation.run({**params, "discard_undeleted": True}, check=True, machine=machine)["changed"]


def test_inspect_warns_of_a_point_after_the_span(tmp_path: Path) -> None:
    _writer, point = write_log(tmp_path, SOFT, [])
    assert f"position {point}. Undoing" in "".join(messages.format_summary(summary.summarize(Log(tmp_path), 0, point)))


@pytest.mark.parametrize("server", logs.SERVERS)
def test_real_logs_raise_no_alarm_and_a_search_finds_what_a_walk_does(tmp_path: Path, server: str) -> None:
    log = Log(logs.unpack(server) / "later/db")
    assert undeleted.find_endangered(log, tmp_path) is None
    walked = list(log.walk(500, log.end - 500))
    for text in {b"$$", *(record.stream for record in walked)}:
        found = [record.position for record in log.find_streams(text, 500, log.end - 500)]
        assert found == [record.position for record in walked if text in record.stream]


def list_endangered(writer: logs.Writer) -> list[bytes]:
    found = undeleted.find_endangered(Log(writer.close()), writer.directory)
    return found.streams if found else []


@pytest.mark.parametrize(
    ("history", "is_lost"),
    [
        ("set=5 point begin put=4 end commit", True),
        ("set=5 point begin put=4 end wait commit", True),
        ("set=5 point begin put=5 end commit", False),
        ("set=5 point begin put=0", False),
        ("set=5 point begin put=0 set=5 end commit", True),
        ("set=9 begin put=0 point end commit", True),
        ("set=5 begin put=0 point set=0", True),
        ("begin put=5 end commit point set=0", True),
        ("begin put=9 set=2 end commit point set=2", True),
        ("begin put=5 end commit point set=6 begin put=7 end commit", False),
        ("set=5 begin put=0 end point commit", True),
        ("set=5 point begin put=0 end set=5 commit", True),
        ("set=5 empty point set=0", True),
        ("set=5 point empty", False),
    ],
)
@pytest.mark.parametrize("window", [50, 4096])
def test_metadata_in_an_explicit_transaction_count_from_its_commit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, history: str, is_lost: bool, window: int
) -> None:
    """``set`` writes $tb in a batch, and ``put`` in the transaction. With the small window, each record has its own."""
    for module in (undeleted, reader):
        monkeypatch.setattr(module, "WINDOW_BYTES", window)
    monkeypatch.setattr(undeleted, "_COMMIT_BYTES", 8192 if "wait" in history else 256)
    writer, numbers, begun = logs.Writer(tmp_path, chunk_size=4096), itertools.count(), 0
    writer.elect()
    for number in range(12):
        writer.write(b"s", number)
    steps = {
        "set": lambda data: writer.write(b"$$s", next(numbers), data),
        "empty": lambda _: writer.write(b"$$s", 1, b"", flags=0x26),
        "begin": lambda _: writer.write(b"$$s", data=b"", flags=0x02, part_of=(begun, -1)),
        "put": lambda data: writer.write(b"$$s", data=data, flags=0x101, part_of=(begun, 0)),
        "end": lambda _: writer.write(b"$$s", data=b"", flags=0x04, part_of=(begun, -1)),
        "commit": lambda _: writer.commit(begun, next(numbers)),
        "wait": lambda _: writer.write(b"other", data=bytes(3990)),
        "point": lambda _: (writer.write(b"$scavengePoints"), writer._make_room(4096), writer.write(b"other")),
    }
    for step, _, value in (word.partition("=") for word in history.split()):
        begun = writer.position if step == "begin" else begun
        steps[step](b'{"$tb": %s}' % value.encode())
    assert bool(list_endangered(writer)) == is_lost


def test_the_log_is_parsed_only_near_an_explicit_transaction(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(undeleted, "WINDOW_BYTES", 1024)
    monkeypatch.setattr(undeleted, "_COMMIT_BYTES", 256)
    writer, _point = write_log(tmp_path, {"$tb": 5}, [])
    writer.commit(writer.write(b"$$s", data=b"{}", flags=0x107), 1)
    for number in range(200):
        writer.write(b"other", number)
    with mock.patch.object(Log, "read_events", autospec=True, side_effect=Log.read_events) as parse:
        assert list_endangered(writer) == [b"s"]
    assert parse.call_count == 1


def test_an_undo_at_the_start_of_a_window_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    writer, point = write_log(tmp_path, {"$tb": 5}, [])
    undo = writer.write(b"$$s", 1)
    monkeypatch.setattr(undeleted, "WINDOW_BYTES", undo - Log(writer.close()).find_next(point).end)
    assert list_endangered(writer) == [b"s"]


def test_a_stretch_without_records_is_not_searched(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(undeleted, "WINDOW_BYTES", 128)
    writer = logs.Writer(tmp_path, chunk_size=4096)
    writer.elect()
    write_point(writer)
    with mock.patch.object(Log, "find_streams", autospec=True, side_effect=Log.find_streams) as search:
        assert not list_endangered(writer)
    assert search.call_count == 1


def encode_progress(point: int, stage: str) -> str:
    return json.dumps({"scavengePoint": {"position": point}, "checkpointStage": stage})


def write_progress(index: Path, point: int, stage: str) -> None:
    (index / "scavenging").mkdir()
    with contextlib.closing(sqlite3.connect(index / undeleted.STATE, isolation_level=None)) as server:
        server.execute("PRAGMA synchronous=off")
        server.execute("CREATE TABLE Checkpoint AS SELECT ? AS value", [encode_progress(point, stage)])


@pytest.mark.parametrize(("stage", "streams"), [("Done", []), ("Cleaning", [b"s"])])
def test_a_point_is_harmless_once_the_node_has_completed_it(tmp_path: Path, stage: str, streams: list[bytes]) -> None:
    writer, point = write_log(tmp_path, {"$tb": 5}, [{}])
    write_progress(tmp_path, point, stage)
    assert list_endangered(writer) == streams


def test_the_write_ahead_log_does_not_revive_a_completed_point(tmp_path: Path) -> None:
    writer, point = write_log(tmp_path, {"$tb": 5}, [{}])
    write_progress(tmp_path, write_point(writer), "Done")
    (tmp_path / f"{undeleted.STATE}-wal").write_text(encode_progress(point, "Calculating"))
    assert list_endangered(writer) == []


def test_progress_at_a_position_without_a_point_is_ignored(tmp_path: Path) -> None:
    writer, point = write_log(tmp_path, {"$tb": 5}, [{}])
    write_point(writer)
    write_progress(tmp_path, point + 1, "Calculating")
    assert list_endangered(writer) == []


def test_the_check_creates_no_database_for_the_scavenger(tmp_path: Path) -> None:
    writer, _point = write_log(tmp_path, {"$tb": 5}, [{}])
    (tmp_path / "scavenging").mkdir()
    assert (list_endangered(writer), list((tmp_path / "scavenging").iterdir())) == ([b"s"], [])


@pytest.mark.parametrize("window", [300, 2**24])
def test_each_stream_is_judged_by_its_own_last_metadata(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, window: int
) -> None:
    for module in (Log.__module__, undeleted.__name__):
        monkeypatch.setattr(f"{module}.WINDOW_BYTES", window)
    writer = logs.Writer(tmp_path, chunk_size=4096)
    for stream in (b"a", b"b", b"still-$$"):
        for number in range(2):
            writer.write(stream, number)
            writer.write(b"$$" + stream, number, b'{"$tb": %d}' % number)
    write_point(writer)
    for stream in (b"$$a", b"$$b", b"a-still-$$"):
        writer.write(stream, 2)
    assert list_endangered(writer) == [b"a", b"b"]


@pytest.mark.parametrize(
    ("then", "now", "streams"),
    [
        ({"$tb": 1}, {}, [b"s"]),
        ({"$maxAge": 9}, {"$maxAge": 10}, [b"s"]),
        ({"$tb": 1, "$maxAge": 9}, {"$tb": 1, "$maxAge": 9}, []),
        ({"$tb": 1}, {"$tb": 2}, []),
    ],
)
def test_an_event_of_a_transaction_counts_whenever_a_limit_was_relaxed(
    tmp_path: Path, then: object, now: object, streams: list[bytes]
) -> None:
    writer = logs.Writer(tmp_path, chunk_size=4096)
    writer.write(b"s", flags=0x07)
    writer.write(b"$$s", 0, json.dumps(then).encode())
    write_point(writer)
    writer.write(b"$$s", 1, json.dumps(now).encode())
    assert list_endangered(writer) == streams


def test_reopening_a_stream_that_was_deleted_twice_undoes_nothing(tmp_path: Path) -> None:
    writer = logs.Writer(tmp_path, chunk_size=4096)
    writer.write(b"s", flags=0x07)
    writer.write(b"$$s", 0, json.dumps(SOFT).encode())
    write_point(writer)
    writer.write(b"$$s", 1, json.dumps(SOFT).encode())
    writer.write(b"$$s", 2, b'{"$tb": 1}')
    assert list_endangered(writer) == []


def test_ctrl_c_can_end_each_pass_of_the_check_before_the_scavenge_begins(tmp_path: Path) -> None:
    writer, point = write_log(tmp_path, {"$tb": 5}, [{}])
    with mock.patch.object(undeleted, "meter") as meter:
        list_endangered(writer)
    assert meter.step.call_args.kwargs == {"read_only": True}
    assert meter.advance.call_args_list.count(mock.call(point)) == 2  # for the metadata, and for the events
