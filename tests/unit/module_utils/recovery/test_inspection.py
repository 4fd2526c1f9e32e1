# SPDX-License-Identifier: GPL-3.0-or-later
"""An export that comes in pages has each event of its stream once."""

from __future__ import annotations

import json
import os
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import inspection
from tests.doubles import logs


def make_request(**given: t.Any) -> inspection.Request:
    data = [str(logs.unpack("3.4.0") / copy / "db") for copy in ("after", "before")]
    return inspection.Request("orders", data[0], data, **given)


def ask(**given: t.Any) -> inspection.Inspected:
    return inspection.inspect(make_request(**given))


@pytest.mark.parametrize("stream", ["orders-0", "transaction-across"])
def test_the_pages_of_an_export_have_the_events_of_the_newest_log(monkeypatch: pytest.MonkeyPatch, stream: str) -> None:
    monkeypatch.setattr(inspection, "PAGE_BYTES", 1)
    position, end, lines = 0, ask().summary["end"], b""
    while position < end:
        page = inspection.read_page(make_request(stream=stream), position)
        position, lines = page.next, lines + b"".join(page.unpack())
    given = [event for event in logs.read_lines(logs.unpack("3.4.0") / "after/all.jsonl") if event["stream"] == stream]
    assert [json.loads(line)["id"] for line in lines.splitlines()] == [event["id"] for event in given]


def test_a_backup_that_is_missing_is_named() -> None:
    with pytest.raises(
        ServiceError, match=r"found no backup yesterday.*backup_export -e backup_name=yesterday.*pyz inspect"
    ):
        ask(backup="yesterday")


@pytest.mark.parametrize(
    ("second", "leader", "chosen"),
    [
        ({}, "es2", "es1"),
        ({}, "es1", "es2"),
        ({"removed": 5, "end": 1100}, "es1", "es1"),
        ({"faults": ["torn"]}, "es1", "es1"),
        ({"faults": ["torn"], "end": 10**9}, "", "es2"),
        ({"is_running": False, "end": 900}, "es1", "es1"),
    ],
)
def test_the_log_with_the_most_events_is_read(second: dict[str, t.Any], leader: str, chosen: str) -> None:
    first = {"end": 1000, "faults": [], "removed": 0, "is_running": True}
    states = {"es1": first, "es2": first | second}
    surveys = {
        host: inspection.Located([], [0, 0, state["end"]], "/db", inspection.Condition(**state))
        for host, state in states.items()
    }
    assert inspection.order_hosts({**surveys, "es3": inspection.Located([], [])}, leader)[0] == chosen


@pytest.mark.parametrize("stream", [None, "missing", "$$missing"])
def test_reading_ends_with_the_playbook(monkeypatch: pytest.MonkeyPatch, stream: str | None) -> None:
    monkeypatch.setenv(meter.VARIABLE, f"test-inspect-{os.getpid()}")
    monkeypatch.setattr(meter, "_is_abandoned", lambda: True)
    with pytest.raises(meter.Cancelled):
        ask(stream=stream)
