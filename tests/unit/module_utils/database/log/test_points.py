# SPDX-License-Identifier: GPL-3.0-or-later
"""A time option means what was typed, or is refused with advice."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import (
    LAST_TICK,
    Point,
    parse_exact_time,
    parse_point,
    parse_time,
    read_time,
)
from tests.doubles.logs import NOON, SECOND

ASIDE, UNIX_NOON = "before-restore-20261218T120000Z", 1797595200


def test_only_a_restore_takes_a_set_aside_log_and_only_reading_takes_a_position_like_a_clock() -> None:
    assert str(parse_point(f"/data/{ASIDE}/", where="x")) == f"the end of {ASIDE}"
    assert not parse_point(ASIDE, where="x").is_time
    with pytest.raises(ConfigError, match=r"a duration such as 90m.*Write a time as"):
        parse_point(ASIDE, where="x", needs_zone=False)
    assert parse_point("0824", where="x", needs_zone=False) == Point(824, is_time=False, is_like_clock=True)


@pytest.mark.parametrize(
    ("text", "advice"), [("90m", "would change from run to run"), ("2026-12-18 12:00", "If you mean UTC")]
)
def test_an_inexact_time_is_refused_with_the_reason(text: str, advice: str) -> None:
    with pytest.raises(ConfigError, match=advice):
        parse_point(text, where="x")


def test_a_point_is_named_as_what_it_is() -> None:
    assert str(Point(NOON + 1, is_time=True)) == "2026-12-18T12:00:00.0000001Z"
    assert str(Point(7, is_time=False)) == "position 7"
    points = [Point(20261218, is_time=False), Point(20261218, is_time=True), Point(73418, is_time=False)]
    assert [point.looks_like_time for point in points] == [True, False, False]


def test_an_option_for_a_time_takes_all_forms_of_one() -> None:
    with mock.patch("time.time", return_value=UNIX_NOON + 3600):
        for text in (f"@{UNIX_NOON}", "1h ago", "2026-12-18T13+01:00", "2026-12-18T12"):
            assert parse_time(text, where="x") == NOON
        assert parse_time("2d", where="x", now=UNIX_NOON) == NOON - 48 * 3600 * SECOND
    assert parse_time("2026-12-18T12:00:00.0000001", where="x") == NOON + 1
    with pytest.raises(ConfigError, match="neither a time nor a duration"):
        parse_time("73418", where="x")


def test_a_time_is_rounded_up_to_a_tick_and_must_be_one_that_the_server_can_store() -> None:
    assert read_time("2026-12-18T12:00:00.000000001Z") == NOON + 1
    texts = ["0001-01-01T00:00+00:01", "0001-01-01T00:00Z", "9999-12-31T23:59:59.9999999Z", "9999-12-31T23:59-00:01"]
    assert list(map(read_time, texts)) == [None, 0, LAST_TICK, None]


@pytest.mark.parametrize(
    ("text", "hours"),
    [
        ("Fri Dec 18 13:00:00 UTC 2026", 1),
        ("Tue Dec  8 12:00:00 UTC 2026", -240),
        ("Fri Dec 18 01:00:00 PM UTC 2026", 1),
        ("Fri Dec 18 12:00:00 PM UTC 2026", 0),
        ("Fri Dec 18 12:00:00 AM UTC 2026", -12),
        ("Fri 18 Dec 2026 01:00:00 AM UTC", -11),
        ("Fri 18 Dec 13:00:00 GMT 2026", 1),
        ("Fri, 18 Dec 2026 13:00:00 -0200", 3),
        ("Fri 2026-12-18 13:00:00 UTC\n", 1),
        (f"@{UNIX_NOON}", 0),
    ],
)
def test_every_option_takes_what_date_and_systemd_print(text: str, hours: int) -> None:
    read = {parse_point(text, where="x").value, parse_time(text, where="x"), parse_exact_time(text, where="x")}
    assert read == {NOON + hours * 3600 * SECOND}


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("Fri Dec 18 13:00:00 AM UTC 2026", "Write a time as"),
        ("Fri Dec 18 13:00:00 CST 2026", "Write a time as"),
        ("Mon Feb 30 13:00:00 UTC 2026", "Write a time as"),
        ("73418", "Write a time as"),
        ("999999 weeks", "Write a time as"),
        ("1 hour 30min ago", "would change from run to run"),
        ("2026-12-18 12:00", "If you mean UTC, write 2026-12-18T12:00:00Z"),
    ],
)
def test_an_impossible_or_ambiguous_time_is_not_exact(text: str, advice: str) -> None:
    with pytest.raises(ConfigError, match=advice):
        parse_exact_time(text, where="x")
