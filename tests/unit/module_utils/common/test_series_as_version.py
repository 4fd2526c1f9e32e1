# SPDX-License-Identifier: GPL-3.0-or-later
"""A version of two numbers means any release of that series."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.versions import is_release


@pytest.mark.parametrize(
    ("said", "series", "matches"),
    [("26.0.4.1", "26.0", True), ("26.1.0", "26.0", False), ("23.10.8", "23.1", False), ("", "26.0", False)],
)
def test_a_server_has_the_version_of_its_series(said: str, series: str, matches: bool) -> None:
    assert is_release(said, series) is matches


def test_a_series_has_what_its_later_releases_have() -> None:
    assert server_traits.has("24.10", "24.10.6")
    assert server_traits.traits("24.10").windows_service
    assert not server_traits.has("24.10.0", "24.10.6")


@pytest.mark.parametrize("series", ["20.10", "21.10", "22.10", "23.10", "24.10"])
def test_a_series_that_yaml_has_read_as_a_number_is_refused(series: str) -> None:
    server_traits.require_released(series)
    with pytest.raises(ConfigError, match=f'in quotes, as version: "{series}"'):
        server_traits.require_released(str(float(series)))


def test_a_later_series_than_all_known_ones_is_accepted_and_one_that_never_was_is_not() -> None:
    server_traits.require_released("99.0")
    with pytest.raises(ConfigError, match="no such series"):
        server_traits.require_released("24.3.0")
