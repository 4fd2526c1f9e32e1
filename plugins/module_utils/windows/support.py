# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The playbooks that cannot do their work on Windows, and what an operator does in their place."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Playbook, Problem, Remedy

_SNAPSHOTS = "Restore snapshots of the disks while the nodes are stopped"
SWAP_BY_HAND = (
    "Under a leader, exchange the roles of one voter and one replica at a time: stop these two, and deploy them again. "
    "After a loss of the voters, restore a backup"
)
# Those that are not here work, or their first module refuses a Windows host.
INSTEAD = {
    "move_data": "Stop one machine at a time, move its directories, and deploy that machine",
    "clone": _SNAPSHOTS,
    "promote": SWAP_BY_HAND,
}


def check_playbook_support(playbook: str, machines: t.Sequence[str]) -> Problem | None:
    """Return the problem if a playbook cannot run with these Windows machines in its play."""
    if not machines or playbook not in INSTEAD:
        return None
    text = f"playbook {playbook} does not run on Windows, so nothing was changed"
    steps = [
        Remedy("To stop the first one", Playbook("stop", limit=machines[:1])),
        Remedy("When its directories are moved", Playbook("site", limit=machines[:1])),
    ]
    return Problem(
        "not-for-windows", text, INSTEAD[playbook], ", ".join(machines), steps if playbook == "move_data" else []
    )


__all__ = ["INSTEAD", "SWAP_BY_HAND", "check_playbook_support"]
