# SPDX-License-Identifier: GPL-3.0-or-later
"""Which lines belong to a time span, in the forms of real logs; and that no secret is left."""

from __future__ import annotations

import os
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.support_bundle import (
    Span,
    collect_logs,
    mask_plan,
    mask_values,
    read_span,
    secrets,
)

NOW = datetime(2026, 11, 28, 12, 0, tzinfo=timezone.utc)


@pytest.fixture(autouse=True)
def elsewhere(monkeypatch: pytest.MonkeyPatch):
    """A machine two hours east of Greenwich."""
    monkeypatch.setenv("TZ", "XYZ-2")
    time.tzset()
    yield
    monkeypatch.undo()
    time.tzset()


@pytest.mark.parametrize(
    ("since", "until", "expected"),
    [
        ("24h", "", (24 * 60, 0)),
        ("2d", "90m", (48 * 60, 90)),
        ("2026-11-28 11:30", "2026-11-28T13:45+02:00", (30, 15)),
        ("2026-11-28T11:30:00Z", "", (30, 0)),
    ],
)
def test_a_span_in_times_of_utc_or_in_durations(since: str, until: str, expected: tuple[int, int]) -> None:
    begin, end = (NOW - timedelta(minutes=minutes) for minutes in expected)
    assert read_span(since, until, NOW) == Span(begin.timestamp(), end.timestamp())


@pytest.mark.parametrize(("since", "until"), [("yesterday", ""), ("1h", "2h"), ("24h", "soon")])
def test_what_is_no_span_is_refused(since: str, until: str) -> None:
    with pytest.raises(ConfigError):
        read_span(since, until, NOW)


@pytest.mark.parametrize(
    ("name", "form"),
    [
        # 4.1.4, on the clock of the machine; the same without a date; 5.0.11; 24.10.4; the manager of the collection.
        ("2026-11-28/n-cluster-node.log", "[PID:07598:007 2026.11.28 {local}.128 INFO  Admin] x"),
        ("2026-11-28/n-cluster-node.log", "[07598,{local}.128] x"),
        ("2026-11-28/n-cluster-node.log", '{{ "PID": "7598", "ThreadID": "7", "Date": "2026-11-28T{utc}.128000Z" }}'),
        ("n/log20261128.json", '{{"@t":"2026-11-28T{utc}.1280000+00:00","@mt":"x"}}'),
        ("manager/es-manager.log", "2026-11-28T{utc}.128Z INFO    x"),
    ],
)
def test_lines_of_the_span_with_what_follows_them(tmp_path: Path, name: str, form: str) -> None:
    path = tmp_path / name
    path.parent.mkdir()
    lines = [form.format(utc=f"{hour}:00:01", local=f"{hour + 2}:00:01") + "\n  and more\n" for hour in (9, 10, 11)]
    path.write_text("".join(lines))
    span = read_span("2026-11-28 09:30", "2026-11-28 10:30", NOW)
    assert dict(collect_logs([str(tmp_path)], span, 10**6)) == {str(path): lines[1].encode()}


def test_a_line_without_a_day_near_midnight(tmp_path: Path) -> None:
    """Its directory has the day in UTC, and the line the clock of the machine, where it is two hours later."""
    path = tmp_path / "2026-11-27/n-cluster-node.log"
    path.parent.mkdir()
    path.write_text("[07598,01:59:59.128] x\n[07598,02:00:01.128] y\n")
    for hour, line in (("23:30", b"[07598,01:59:59.128] x\n"), ("00:00", b"[07598,02:00:01.128] y\n")):
        span = read_span(f"2026-11-27 {hour}", "2026-11-28" if hour == "23:30" else "2026-11-27 01:00", NOW)
        assert dict(collect_logs([str(tmp_path)], span, 10**6)) == {str(path): line}


def test_the_newest_are_taken_where_there_is_too_much(tmp_path: Path) -> None:
    span = read_span("2026-11-28 09:30", "2026-11-28 10:30", NOW)
    for number, name in enumerate(("old.log", "new.log")):
        (tmp_path / name).write_text("2026-11-28T10:00:00Z " + name * 10 + "\n")
        os.utime(tmp_path / name, (NOW.timestamp() + number,) * 2)
    found = dict(collect_logs([str(tmp_path)], span, 100))
    assert [len(text) for text in found.values()] == [92, 8]
    assert next(iter(found)).endswith("new.log")


def test_secrets_of_files_are_known_and_masked(tmp_path: Path) -> None:
    config = tmp_path / "node.yaml"
    config.write_text("CertificatePassword: PLANTED-1\nLicensing:\n  LicenseKey: PLANTED-2\nClusterSize: 3\n")
    hidden = secrets([str(config)])
    assert hidden == {b"PLANTED-1", b"PLANTED-2"}
    assert (
        mask_values(b"CERTIFICATE PASSWORD: PLANTED-1, PLANTED-2", hidden)
        == b"CERTIFICATE PASSWORD: ********, ********"
    )


def test_a_plan_is_shown_without_its_secrets() -> None:
    azure = {"ConnectionStringOrServiceUrl": "AccountKey=PLANTED"}
    options = {"CertificatePassword": "PLANTED", "Archive": {"Azure": azure}, "Db": "/var/lib/eventstore"}
    node = {"name": "database", "options": options, "environment": {"APP_TOKEN": "PLANTED", "LANG": "C"}}
    software = {"archive": "https://store.test/es.zip?signature=PLANTED"}
    digests = {"es1": {"eventstore_database_options": ["PLANTED", ""]}}
    shown = mask_plan({"hosts": {"keyhost": {"nodes": [node], "software": software}}, "own_variables": digests})
    assert "PLANTED" not in str(shown)
    found = shown["hosts"]["keyhost"]["nodes"][0]
    assert (found["options"]["Db"], found["environment"]["LANG"]) == ("/var/lib/eventstore", "C")
