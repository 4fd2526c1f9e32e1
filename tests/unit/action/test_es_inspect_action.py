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

from ansible_collections.eventstore.cluster.plugins.action.internal import es_inspect
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure

BEGIN = {"begin": True}
CONDITION = {"end": 3, "faults": [], "removed": 0, "is_running": False}


def make_page(lines: bytes, position: int = 3) -> dict[str, t.Any]:
    summary = {"end": 3, "warnings": [], "generated": 0}
    return {"directory": "/db", "summary": summary, "page": base64.b64encode(zlib.compress(lines)), "next": position}


class Host:
    """``asked``: the module. ``stream``: what the host sends over one; None if there is none."""

    def __init__(self) -> None:
        self.stream, self.shown, self.asked = None, [], mock.Mock()

    def run(self, *pages: object, check: bool = False, **given: object) -> t.Any:
        action = es_inspect.ActionModule(
            mock.Mock(args={"cluster": "orders", **given}, check_mode=check), *[mock.Mock()] * 5
        )
        action.variables = {"inventory_hostname": "es1"}
        action.run_module = self.asked = mock.Mock(side_effect=pages or [make_page(b"module\n")])
        self.shown.clear()
        return action.run_on_posix()

    def export(self, *pages: object, **given: t.Any) -> str:
        Path("events").unlink(missing_ok=True)
        assert self.run(*pages, export="events", **given or {"stream": "a"})["changed"]
        return Path("events").read_text()

    def send(self, *_call: object) -> t.Iterator[object]:
        for item in self.stream:
            if isinstance(item, Exception):
                raise item
            yield item


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(es_inspect, "show", made.shown.append)
    monkeypatch.setattr(es_inspect.messages, "format_summary", lambda *_given: [])
    monkeypatch.setattr(es_inspect.page_log, "render", lambda *_given: "page")
    monkeypatch.setattr(
        es_inspect.transfer, "Machine", lambda _action: SimpleNamespace(open_stream=lambda: made.stream)
    )
    monkeypatch.setattr(es_inspect.transfer, "End", lambda *_given: SimpleNamespace(name="es1", call=made.send))
    return made


def test_all_pages_of_an_export_cover_the_same_span(host: Host, tmp_path: Path) -> None:
    for given, until in (({}, "3"), ({"before": "7"}, "7")):
        assert host.export(make_page(b"a\n", 1), make_page(b"b\n"), since="2h", **given) == "a\nb\n"
        first, second = (call.args[0] for call in host.asked.call_args_list)
        assert first["since"] == second["since"] != "2h"
        assert (second["export_from"], second["until"], "before" in second) == (1, until, False)
    assert host.shown[1:] == [f"2 events exported to {tmp_path}/events"]


@pytest.mark.parametrize(
    ("last", "reason"),
    [
        (make_page(b"", 1), "shorter"),
        (make_page(b""), "no event"),
        ({"failed": True, "msg": "bad"}, "bad"),
        ({"unreachable": True, "msg": "away"}, "away"),
    ],
)
def test_an_incomplete_or_empty_export_leaves_no_file(host: Host, last: object, reason: str) -> None:
    with pytest.raises((TaskFailure, EventStoreError), match=reason):
        host.export(make_page(b"", 1), last)
    assert os.listdir() == []


def test_an_export_is_on_the_disk_before_it_has_its_name_and_is_never_replaced(host: Host) -> None:
    synced = []
    with mock.patch(
        "os.fsync", lambda descriptor: synced.append((os.fstat(descriptor).st_ino, Path("events").exists()))
    ):
        host.export()
    assert (synced[0], synced[-1]) == ((os.stat("events").st_ino, False), (os.stat(".").st_ino, True))
    with pytest.raises(TaskFailure, match=r"exists\. Nothing was read"):
        host.run(export="events", stream="a")


def test_a_stream_that_restarts_or_breaks_repeats_no_event(host: Host) -> None:
    packed, done = zlib.compress(b"from the stream\n"), {"result": make_page(b"")}
    for host.stream in ([packed], [packed[:-2], done], [packed, ServiceError("cut")]):
        assert host.export() == "module\n"
    assert "A stream failed" in host.shown[0]
    host.stream = [BEGIN, zlib.compress(b"discarded\n"), BEGIN, {}, {"line": "half"}, packed, done]
    assert (host.export(), host.shown[0]) == ("from the stream\n", "es1: half")
    assert host.export(since="0", path="~/backups") == "module\n"


def test_only_requested_files_are_written(host: Host, tmp_path: Path) -> None:
    with pytest.raises(TaskFailure, match="needs stream or since"):
        host.run(export="events")
    assert host.run({"rank": []}, locate=True, export="events", since="0") == {"rank": []}
    host.stream = []
    host.run(check=True, export="events", since="0", stream="a")
    assert (os.listdir(), host.shown) == ([], ["orders: /db on es1, stream 'a', since 0"])
    host.run(report="log.html")
    assert (os.listdir(), host.shown) == (
        ["log.html"],
        ["orders: /db on es1", f"HTML report written to {tmp_path}/log.html"],
    )


def test_only_the_host_with_the_best_log_reads(host: Host) -> None:
    has_log = {"backups": [], "rank": [1], "condition": CONDITION}
    for own, other, reads in (({}, {}, False), ({"backups": []}, {}, True), (has_log, {"backups": []}, True)):
        assert ("summary" in host.run(located={"es2": other, "es1": own})) == reads


def test_the_operator_hears_of_a_long_read_of_corrupt_logs_and_of_generated_events(host: Host) -> None:
    for end, given, lines, warnings in (
        (2**31, {}, 2, 1),
        (2**30, {}, 1, 1),
        (2**31, {"since": "0", "backup": "a"}, 1, 0),
    ):
        states = {"es1": {"end": end}, "es2": {"faults": ["corrupt"]}}
        located = {name: {"rank": [1], "condition": CONDITION | state} for name, state in states.items()}
        assert (len(host.run(located=located, **given)["summary"]["warnings"]), len(host.shown)) == (warnings, lines)
    for stream in (None, "a"):
        host.export(make_page(b"a\n") | {"summary": {"end": 3, "generated": 1}}, since="0", stream=stream)
        assert ("Do not append them again" in host.shown[1]) == (stream is None)


def test_a_backup_of_the_controller_is_read_only_if_it_is_newer(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_inspect.inspection, "locate", lambda _params: {"rank": [2]})
    monkeypatch.setattr(es_inspect.inspection, "inspect", lambda _params: make_page(b"controller\n"))
    host.stream = [zlib.compress(b"host\n"), {"result": make_page(b"")}]
    located = {"es1": {"rank": [1], "condition": CONDITION | {"end": 2**31}}}
    for backup, rank, source in (("latest", 2, "host"), (None, 1, "host"), ("latest", 1, "controller")):
        assert host.export(stream="a", fetch="backups", backup=backup, rank=[rank], located=located) == f"{source}\n"
    assert "on the controller" in host.shown[0]
