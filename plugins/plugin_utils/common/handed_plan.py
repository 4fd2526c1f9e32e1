# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands a plan from the step that has made it to the lookup es_planned, and so to the variable preflight_plan.

A plan holds secrets, so it may be in no note, which is a file. Nor may a step return it: callbacks show results, and
Ansible writes the facts of a result to its cache.
"""

from __future__ import annotations

import json
import mmap
import typing as t

from .remote import notes

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan

# One line of JSON. Workers inherit this memory from the main process (see startup.py).
# Only the pages that are written take up space.
_SHARED = mmap.mmap(-1, 2**26)
_LOCK = "handed plan"


def hand_over(plan: Plan) -> None:
    line = f"{json.dumps(plan, default=str)}\n".encode()
    with notes.lock_note(_LOCK):
        _SHARED[: len(line)] = line


def take() -> Plan | None:
    """Return the plan that was handed over last; None if there is none."""
    with notes.lock_note(_LOCK):
        line = _SHARED[: _SHARED.find(b"\n", 0)] if _SHARED[0] else None
    return t.cast("Plan", json.loads(line)) if line else None
