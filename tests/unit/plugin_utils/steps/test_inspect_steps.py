# SPDX-License-Identifier: GPL-3.0-or-later
"""An export is complete or absent, and one host writes it. The host's log and its stream are stand-ins."""

from __future__ import annotations

import base64
import os
import typing as t
import zlib
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import transport
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    EventStoreError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.inspection import (
    Condition,
    Inspected,
    Located,
    Page,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import inspect
from tests.doubles.backup_steps import Play, make_gossip, play

__all__ = ["play"]
BEGIN = {"begin": True}


def make_page(lines: bytes, position: int = 3) -> Page:
    return Page(base64.b64encode(zlib.compress(lines)).decode(), position)


def make_first(lines: bytes, position: int = 3, generated: int = 0) -> Inspected:
    summary: t.Any = {"end": 3, "warnings": [], "generated": generated}
    return Inspected("/db", summary, make_page(lines, position))


def make_log(rank: int = 1, end: int = 3, faults: t.Sequence[str] = ()) -> Located:
    return Located([], [rank], "/db", Condition(end, faults, 0, is_running=False))


DONE = {"answer": transport.encode(make_first(b""))}


class Host:
    """``stream``: what the host sends over one; None if there is none."""

    def __init__(self, play: Play) -> None:
        self.play, self.stream, self.shown = play, None, []

    def locate(self, **logs: Located) -> None:
        self.play.call.side_effect = logs.values()
        for name in logs:
            inspect.locate(self.play.make_task(name))

    def run(self, *answers: object, **given: t.Any) -> t.Any:
        self.play.call = mock.Mock(side_effect=answers or [make_first(b"module\n")])
        self.shown.clear()
        return inspect.read(self.play.make_task(**given))

    def export(self, *answers: object, **given: t.Any) -> str:
        Path("events").unlink(missing_ok=True)
        assert self.run(*answers, export="events", **given or {"stream": "a"})["changed"]
        return Path("events").read_text()

    def send(self, *_call: object) -> t.Iterator[object]:
        for item in self.stream:
            if isinstance(item, Exception):
                raise item
            yield item


@pytest.fixture
def host(play: Play, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(play)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(inspect, "show", made.shown.append)
    monkeypatch.setattr(inspect.messages, "format_summary", lambda found, _part: found["warnings"])
    monkeypatch.setattr(inspect.page_log, "render", lambda *_given: "page")
    stream = SimpleNamespace(open_stream=lambda: made.stream)
    monkeypatch.setattr(inspect.transfer, "Machine", lambda _task: stream)
    monkeypatch.setattr(inspect.transfer, "End", lambda *_given: SimpleNamespace(name="es1", call=made.send))
    return made


def test_all_pages_of_an_export_cover_the_same_span(host: Host, tmp_path: Path) -> None:
    for given, until in (({}, "3"), ({"before": "7"}, "7")):
        assert host.export(make_first(b"a\n", 1), make_page(b"b\n"), since="2h", **given) == "a\nb\n"
        first, second = (call.args[1] for call in host.play.call.call_args_list)
        assert first.since == second.since != "2h"
        assert (host.play.arguments["position"], second.until) == (1, until)
    assert host.shown[1:] == [f"2 events exported to {tmp_path}/events"]


@pytest.mark.parametrize(
    ("last", "reason"),
    [
        (make_page(b"", 1), "shorter"),
        (make_page(b""), "no event"),
        (ModuleFailed({"msg": "away"}), "away"),
    ],
)
def test_an_incomplete_or_empty_export_leaves_no_file(host: Host, last: object, reason: str) -> None:
    with pytest.raises((ModuleFailed, EventStoreError), match=reason):
        host.export(make_first(b"", 1), last)
    assert os.listdir() == [".gitignore"]


def test_an_export_is_on_the_disk_before_it_has_its_name_and_is_never_replaced(host: Host) -> None:
    synced = []
    with mock.patch(
        "os.fsync", lambda descriptor: synced.append((os.fstat(descriptor).st_ino, Path("events").exists()))
    ):
        host.export()
    assert (synced[1], synced[-1]) == ((os.stat("events").st_ino, False), (os.stat(".").st_ino, True))
    assert "/events" in Path(".gitignore").read_text().splitlines()
    with pytest.raises(EventStoreError, match=r"exists\. Nothing was read"):
        host.run(export="events", stream="a")


def test_a_stream_that_restarts_or_breaks_repeats_no_event(host: Host) -> None:
    packed = zlib.compress(b"from the stream\n")
    for host.stream in ([packed], [packed[:-2], DONE], [packed, ServiceError("cut")]):
        assert host.export() == "module\n"
    assert "A stream failed" in host.shown[0]
    host.stream = [BEGIN, zlib.compress(b"discarded\n"), BEGIN, {}, {"line": "half"}, packed, DONE]
    assert (host.export(), host.shown[0]) == ("from the stream\n", "es1: half")
    assert host.export(since="0", eventstore_backup_dir="~/backups") == "module\n"


def test_only_requested_files_are_written(host: Host, tmp_path: Path) -> None:
    with pytest.raises(EventStoreError, match="needs stream or since"):
        host.run(export="events")
    host.stream = []
    host.run(check=True, export="events", since="0", stream="a")
    assert (os.listdir(), host.shown) == ([], ["orders: /db on es1, stream 'a', since 0"])
    host.run(eventstore_report="log.html")
    assert (os.listdir(), host.shown) == (["log.html"], ["orders: /db on es1"])
    assert host.play.read_lines() == [f"HTML report written to {tmp_path}/log.html"]
    assert os.stat("log.html").st_mode & 0o777 == 0o600


@pytest.mark.parametrize("given", [{"backup_name": "latest", "aside": "before-restore-1"}, {"show": "everything"}])
def test_a_request_that_makes_no_sense_reads_nothing(play: Play, given: dict[str, t.Any]) -> None:
    with pytest.raises(ConfigError):
        inspect.locate(play.make_task(**given))
    play.call.assert_not_called()


@pytest.mark.parametrize(
    ("logs", "chosen"),
    [
        ({}, "es1"),
        ({"es2": Located([], [])}, "es2"),
        ({"es1": Located([], []), "es3": make_log()}, "es3"),
        ({"es1": make_log(), "es2": make_log()}, "es1"),
        ({"es1": make_log(end=2**31), "es2": make_log(end=2**31)}, "es2"),
    ],
)
def test_only_the_host_with_the_best_log_reads(host: Host, play: Play, logs: dict[str, Located], chosen: str) -> None:
    play.module.return_value = make_gossip("es1")
    host.locate(**logs)
    assert inspect.choose_host(play.make_task()) == {"host": chosen}


def test_a_large_log_is_read_without_a_running_cluster(host: Host, play: Play) -> None:
    play.module.return_value = {"failed": True}
    host.locate(es1=make_log(end=2**31), es2=make_log(end=2**31))
    assert inspect.choose_host(play.make_task()) == {"host": "es1"}


def test_the_operator_hears_of_a_long_read_of_corrupt_logs_and_of_generated_events(host: Host) -> None:
    for stream in (None, "a"):
        host.export(make_first(b"a\n", generated=1), since="0", stream=stream)
        assert ("Do not append them again" in host.shown[1]) == (stream is None)
    for end, given, is_long, warns in (
        (2**31, {}, True, True),
        (2**30, {}, False, True),
        (2**31, {"since": "0", "backup_name": "a"}, False, False),
    ):
        host.locate(es1=make_log(end=end), es2=make_log(faults=["corrupt"]))
        host.run(**given)
        assert ("Reading up to" in host.shown[0], "es2 was not used" in host.shown[-1]) == (is_long, warns)


def test_a_backup_of_the_controller_is_read_only_if_it_is_newer(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(inspect.inspection, "locate", lambda _request: make_log(rank=2))
    host.stream = [zlib.compress(b"host\n"), DONE]
    for backup, rank in (("latest", 2), (None, 1)):
        host.locate(es1=make_log(rank))
        assert host.export(stream="a", backup_name=backup) == "host\n"
    monkeypatch.setattr(inspect.inspection, "inspect", lambda _request: make_first(b"controller\n"))
    host.locate(es1=make_log(end=2**31))
    assert host.export(stream="a", backup_name="latest") == "controller\n"
    assert "on the controller" in host.shown[0]
