# SPDX-License-Identifier: GPL-3.0-or-later
"""Notices that another run has worked on a node since this run made its plan.

Runs see each other through holds, but hours can pass between a plan and its first stop. A second run may begin and
end in that time, and leave no hold. So a run compares the node with what it has seen, before it changes anything.
"""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

from ..common.data_files import WRITER
from ..common.errors import SEE_STATUS, EventStoreError, ServiceError
from ..database import data_directory, history_marker, identity
from ..service.starting import holds

OVERTAKEN = "overtaken"


class Seen(t.NamedTuple):
    """What a run knows of a node. Each field is empty if the node has no such thing.

    ``history``: that of its log. ``restore``: the name of its unfinished restore. ``holder``: the owner of its hold.
    """

    history: str = ""
    restore: str = ""
    holder: str = ""

    @classmethod
    def of(cls, node: t.Mapping[str, t.Any]) -> Seen:
        """Take the facts from what preflight has found."""
        return cls(node.get("history", ""), node.get("restore", ""), node.get("hold", {}).get("owner", ""))


def read(config: str, db: str) -> Seen:
    """Read what a node has now. As for preflight, data without a readable log have no history."""
    history, hold = "", holds.read_hold(config)
    with contextlib.suppress(EventStoreError):
        found, mark = data_directory.find(db, salvage=True), history_marker.read_mark(db)
        has_log = found and found.log_end and Path(db, WRITER).exists()
        history = mark.history if has_log and mark else ""
    return Seen(history, holds.read_restore(config), hold.owner if hold else "")


def describe_change(seen: Seen, found: Seen, own_restore: str = "") -> str:
    """Say what another run has done to a node; empty if there is no sign of one.

    A run may itself have noted ``own_restore``, and have completed the exchange of an interrupted restore.
    """
    if found.history not in ("", identity.ORIGINAL, identity.ANY_HISTORY, seen.history, seen.restore):
        return f"has given this node other data ({found.history})"
    if found.restore != seen.restore and not (own_restore and found.restore == own_restore):
        return f"has begun the restore {found.restore}" if found.restore else f"has ended the restore {seen.restore}"
    return describe_other_holder(seen.holder, found.holder)


def describe_other_holder(seen: str, found: str) -> str:
    """Say what has happened to a node whose hold has got another owner; empty if it has not."""
    if found == seen:
        return ""
    return f"has stopped this node (run ID {found})" if found else "has released this node"


def refuse(change: str, where: str) -> None:
    """Raise ServiceError if there is a ``change``, which says what the other run has done."""
    if change:
        raise ServiceError(
            f"since this run made its plan, another run {change}",
            where=where,
            hint="This run has not replaced its data. Find out whether anything is left to do before you repeat it",
            codes=[OVERTAKEN],
            remedies=[SEE_STATUS],
        )
