# SPDX-License-Identifier: GPL-3.0-or-later
"""The option that turns off the stream existence filter, which servers have from 21.10 on.

A running node adds a stream to that filter only when it sees event 0 (LogV2StreamNameIndex.cs). So a node that has
received a scavenged log hides streams after its next restart, and as the leader numbers their events from 0 again
(measured on 22.10.5, 24.10.14 and 26.1.0).
"""

from __future__ import annotations

import typing as t

from .options import option_set

OPTION, OFF = "StreamExistenceFilterSize", 0


def turn_off(version: str, environment: t.Iterable[str]) -> dict[str, int]:
    """Return the option that turns the filter off; none if the version has no filter, or a variable sets its size."""
    known = option_set("database", version)
    variables = {f"{prefix}{OPTION}".replace("_", "").upper() for prefix in known.traits.prefixes}
    is_set = any(name.replace("_", "").upper() in variables for name in environment)
    return {OPTION: OFF} if known.find(OPTION) and not is_set else {}


def is_turned_off_by_default(name: str, given: object, planned: object) -> bool:
    """Tell whether an option differs only in that the plan turns off a filter for which no size is ``given``."""
    return name == OPTION and given is None and str(planned) == str(OFF)
