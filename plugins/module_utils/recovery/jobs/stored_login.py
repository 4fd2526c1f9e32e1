# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces the login in the settings of a host's jobs. Each job reads them when it starts."""

from __future__ import annotations

import json
import typing as t

from ...common.errors import FormatError
from ...common.paths import join
from ...common.untrusted_input import parse_json
from ...host.files import atomic

if t.TYPE_CHECKING:
    from ...config.plan_types import MachinePlan


def locate(machine: MachinePlan) -> str:
    """Return the path of the file with the settings of a host's jobs."""
    return join(machine["config_dir"], "jobs.json")


def replace(config: str, user: str, password: str, *, replaces_user: bool, check: bool) -> bool:
    """Write a login into the file ``config`` if a job there has one, and tell whether that was another.

    Without ``replaces_user``, a job of another user stays as it is: an operator can run a playbook as themselves.
    """
    try:
        stored = parse_json(atomic.read_text(config) or "")
    except FormatError:  # the host has no jobs, or none that can run, which playbook status reports
        return False
    if not (isinstance(stored, dict) and stored.get("password") and (replaces_user or stored.get("user") == user)):
        return False
    wanted = {**stored, "user": user, "password": password}
    if wanted != stored and not check:
        atomic.write(config, f"{json.dumps(wanted, indent=1, sort_keys=True)}\n".encode(), mode=0o600)
    return wanted != stored
