# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells whether a node has the stream existence filter. ``stream_filter.py`` says why it should not."""

from __future__ import annotations

import typing as t

from .options import option_set
from .stream_filter import OFF, OPTION

STILL_ON = "stream-filter-on"


def exists(version: str) -> bool:
    """Tell whether the servers of a version have the filter."""
    return bool(option_set("database", version).find(OPTION))


def may_be_on(version: str, options: t.Mapping[str, object]) -> bool:
    """Tell whether a configuration file with these options fails to turn the filter off."""
    return exists(version) and str(options.get(OPTION)) != str(OFF)


def is_running(reported: t.Iterable[t.Mapping[str, object]]) -> bool:
    """Tell from the answer of ``GET /info/options`` whether a node runs with the filter."""
    return any(option.get("name") == OPTION and str(option.get("value")) != str(OFF) for option in reported)
