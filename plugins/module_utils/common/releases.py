# SPDX-License-Identifier: GPL-3.0-or-later
"""The series that the vendor has released, one row each.

Known versions, examples in hints, dates of support, and the stations and hops of upgrades follow from this table.
Sources: the tags in the vendor's repository, and its schedule and release notes as they were on ``READ``.
"""

from __future__ import annotations

import typing as t
from datetime import date

READ = date(2026, 10, 27)


class Series(t.NamedTuple):
    """A release series. ``newest``: its newest release. ``began``: the day of its first one, from 20.6 on.

    ``is_station``: an upgrade of several hops may stop there. From 20.6 on these are the long-term series.
    """

    newest: str
    began: date | None = None
    is_station: bool = False

    @property
    def name(self) -> str:
        return self.newest.rpartition(".")[0]


SERIES = (
    *map(Series, ("3.0.5", "3.1.0", "3.2.2", "3.3.1", "3.4.0", "3.5.0", "3.6.3", "3.7.0", "3.8.1")),
    Series("3.9.4", is_station=True),
    Series("4.0.3", is_station=True),
    Series("4.1.4", is_station=True),
    Series("5.0.11", is_station=True),
    Series("20.6.2", date(2020, 6, 9)),
    Series("20.10.6", date(2020, 11, 23), is_station=True),
    Series("21.2.0", date(2021, 2, 24)),
    Series("21.6.0", date(2021, 6, 24)),
    Series("21.10.11", date(2021, 11, 1), is_station=True),
    Series("22.6.0", date(2022, 8, 5)),
    Series("22.10.5", date(2022, 11, 10), is_station=True),
    Series("23.6.0", date(2023, 8, 3)),
    Series("23.10.8", date(2023, 10, 24), is_station=True),
    Series("24.2.0", date(2024, 2, 25)),
    Series("24.6.0", date(2024, 7, 1)),
    Series("24.10.17", date(2024, 11, 13), is_station=True),  # after 24.10.14, only the commits were read
    Series("25.0.1", date(2025, 3, 24)),
    Series("25.1.4", date(2025, 10, 15)),
    Series("26.0.4", date(2026, 1, 16), is_station=True),
    Series("26.1.3", date(2026, 4, 29)),
    Series("26.2.3", date(2026, 9, 30)),  # 26.2.3 is known from its container image; its release notes were not read
)
