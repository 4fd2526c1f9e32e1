# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses to guess whether a command is to finish a restore, or to begin a new one.

A restore that was cut off after the start of its nodes can be forgotten, because the cluster works. And earlier
releases did not sync the removal of ``CONFIG.restore``, so a power cut can bring that note back. Taking a new request
for the rest of such a restore would succeed without restoring, or with an old backup.
"""

from __future__ import annotations

import typing as t

from ....common.errors import Again, Problem, Remedy
from ....database.restore_name import RestoreName
from ....service.starting.holds import RESTORE_UNFINISHED

if t.TYPE_CHECKING:
    from ....service.starting.holds import Seen

_FINISH = "To finish it, which keeps all events"
_SINCE = "all events written since"


def check_latest(nodes: Seen, resumed: str, latest: str) -> Problem | None:
    """Return a problem if backup_name=latest could mean the ``resumed`` restore, or one of the ``latest`` backup."""
    for node in nodes.values() if latest not in ("", resumed) else ():
        name = RestoreName.parse(str(node.get("restore", "")))
        if name.backup == resumed and _may_have_started(node, name):
            is_intact = any(each.get("history") == node["restore"] for each in nodes.values())
            again = Again({"backup_name": resumed})
            finish = (
                Remedy(_FINISH, again) if is_intact else Remedy("To restore that one again", again, discards=_SINCE)
            )
            anew = Remedy("To restore the latest backup", Again({"backup_name": latest}), discards=_SINCE)
            return _report(name, f"the cluster may have run since, and the latest backup is {latest}", finish, anew)
    return None


def _may_have_started(node: t.Mapping[str, t.Any], name: RestoreName) -> bool:
    """Tell whether a node with the note of a restore is not held by that restore any more.

    Holds name their backup from 2.3.0 on. One that names another is of a later restore, which has replaced nothing.
    """
    hold = node.get("hold")
    return not hold or (bool(hold["arguments"]) and hold["arguments"].get("backup_name") != name.backup)


def check_repetition(nodes: Seen, target: str) -> Problem | None:
    """Return a problem if restore_again could mean either finishing the restore of this target or a new one."""
    for name in _list_doubtful(nodes):
        if name.target == target:
            finish = Again({"restore_again": ""})
            anew = Remedy("To do it once more", finish, Again(), discards=_SINCE)
            reason = "an earlier release wrote that record, and a power cut may have brought it back"
            return _report(name, reason, Remedy(_FINISH, finish), anew)
    return None


def _list_doubtful(nodes: Seen) -> list[RestoreName]:
    """List the restores that are still recorded as unfinished, although the cluster may have run on since.

    The list is empty while a node is held down, because the restore has then certainly not ended.
    """
    noted = [node for node in nodes.values() if node.get("restore")]
    if any(node.get("hold") for node in nodes.values()) or not all(
        node.get("restore_may_have_ended") for node in noted
    ):
        return []
    return [RestoreName.parse(str(node["restore"])) for node in noted]


def _report(name: RestoreName, reason: str, *remedies: Remedy) -> Problem:
    """Return the problem of a restore that may or may not have ended, with the commands for both cases."""
    return Problem(
        RESTORE_UNFINISHED,
        f"the restore of {name.describe()} at {name.time} is recorded as unfinished, but {reason}. This command "
        "could mean that restore or a new one",
        "Nothing was restored",
        remedies=remedies,
    )
