# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks that cannot do their work on Windows, and what an operator does in their place."""

from __future__ import annotations

import typing as t

from ...common.errors import Playbook, Problem, Remedy
from ...common.playbooks.table import get_rules


def check_playbook_support(playbook: str, machines: t.Sequence[str]) -> Problem | None:
    """Return the problem if a playbook cannot run with these Windows machines in its play."""
    rules = get_rules(playbook)
    if not machines or not rules.on_windows:
        return None
    text = f"playbook {playbook} does not run on Windows, so nothing was changed"
    steps = [
        Remedy("To stop the first one", Playbook("stop", limit=machines[:1])),
        Remedy("When its directories are moved", Playbook("site", limit=machines[:1])),
    ]
    return Problem("not-for-windows", text, rules.on_windows, ", ".join(machines), steps if rules.moves_data else [])
