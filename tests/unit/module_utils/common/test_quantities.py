# SPDX-License-Identifier: GPL-3.0-or-later
"""Durations and sizes are read as people write them, and ambiguous ones are refused."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.quantities import (
    is_off,
    read_duration,
    read_size,
)


@pytest.mark.parametrize(
    "value", [90, 90.0, "90", " 90 s\n", "90sec", "90S", "1.5m", "1min 30s", "1m30s", "0.025 hours"]
)
def test_the_forms_of_a_duration(value: object) -> None:
    assert repr(read_duration(value)) == "90"


@pytest.mark.parametrize("value", [524288, "524288B", "512k", "512K", "512 KiB", "512kB", "512Ki", "0.5M", "0.5MB/s"])
def test_the_forms_of_a_size(value: object) -> None:
    assert repr(read_size(value)) == "524288"


def test_a_number_alone_has_the_unit_of_its_option() -> None:
    assert [read_duration(value, "days") for value in (30, "2w", "12h")] == [30, 14, 0.5]
    assert [read_size(value, "MiB") for value in (50, "1G", "512k")] == [50, 1024, 0.5]


@pytest.mark.parametrize("value", ["", None, True, -1, "1,5", "nan", "s", [1], "9" * 5000])
def test_other_values_are_neither(value: object) -> None:
    assert (read_duration(value), read_size(value)) == (None, None)


def test_an_ambiguous_unit_is_refused() -> None:
    assert {read_duration(text) for text in ("1M", "1 month", "10ms", "1h30", "1:30")} == {None}
    assert {read_size(text) for text in ("50Mb", "50Mb/s", "50Mbit", "50mbps", "10M:1M")} == {None}


def test_the_words_that_turn_something_off() -> None:
    assert all(map(is_off, (None, "", False, 0, "False", "no", "off", "0")))
    assert not any(map(is_off, (True, 10, "10s", "daily")))
