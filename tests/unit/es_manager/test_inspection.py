# SPDX-License-Identifier: GPL-3.0-or-later
"""``es-manager inspect`` prints what the server says of a log, and says why where it cannot."""

from __future__ import annotations

import base64
import hashlib
import json
import typing as t

import pytest

from es_manager.__main__ import main
from tests.doubles import logs

KEYS = ("position", "time", "stream", "number", "type", "id", "size")
Captured = pytest.CaptureFixture[str]


@pytest.mark.parametrize(("server", "cut"), logs.list_cuts(), ids=lambda it: it if isinstance(it, str) else it["name"])
def test_the_events_until_a_point_are_those_of_the_cut(server: str, cut: dict[str, t.Any], capsys: Captured) -> None:
    donor = logs.unpack(server) / cut["donor"]
    assert main(["inspect", str(donor / "db"), "--events", "--until", str(cut["point"])]) == 0
    given = [event for event in logs.read_lines(donor / "all.jsonl") if event["commit"] < cut["cut"]]
    assert [*map(json.loads, capsys.readouterr().out.splitlines())] == [{key: e[key] for key in KEYS} for e in given]


def test_an_export_has_the_data_of_one_stream(capsys: Captured) -> None:
    copy = logs.unpack("26.1.0") / "before"
    given = logs.read_lines(copy / "all.jsonl")
    for stream in {event["stream"] for event in given}:
        assert main(["inspect", str(copy), "--stream", stream, "--export"]) == 0
        lines = [*map(json.loads, capsys.readouterr().out.splitlines())]
        data = [line["data"].encode() if "data" in line else base64.b64decode(line["data_base64"]) for line in lines]
        expected = [event["sha256"] for event in given if event["stream"] == stream]
        assert [hashlib.sha256(content).hexdigest() for content in data] == expected


def test_the_summary_names_the_deletions(capsys: Captured) -> None:
    assert main(["inspect", str(logs.unpack("26.1.0") / "after"), "--since", "94321", "--show", "deletions"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[0].startswith("8 events in ")
    assert "2026-12-26T16:18:46.6188402Z  94321     hard delete  hard" in lines


@pytest.mark.parametrize(
    ("arguments", "code", "said"),
    [(["--until", "16:18"], 2, "--until: expected a time"), ([], 1, "has no writer.chk")],
)
def test_an_error_is_one_line(arguments: list[str], code: int, said: str, capsys: Captured) -> None:
    assert main(["inspect", str(logs.FIXTURES), *arguments]) == code
    printed = capsys.readouterr()
    assert (printed.out, printed.err.count("\n")) == ("", 1)
    assert said in printed.err


@pytest.mark.parametrize("copy", ["after", "scavenged"])
def test_events_that_a_later_scavenge_may_have_removed_are_mentioned(copy: str, capsys: Captured) -> None:
    assert main(["inspect", str(logs.unpack("26.1.0") / copy), "--events", "--until", "94321"]) == 0
    assert ("scavenge may have removed" in capsys.readouterr().err) == (copy == "scavenged")


def test_an_export_without_events_fails(capsys: Captured) -> None:
    assert main(["inspect", str(logs.unpack("26.1.0") / "after"), "--stream", "4711soft", "--export"]) == 1
    assert "no event of the stream '4711soft'" in capsys.readouterr().err
