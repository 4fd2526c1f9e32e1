# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses to guess whether a restore is unfinished, where a power cut may have brought back its note.

Earlier releases did not sync the removal of ``CONFIG.restore``. Finishing such a restore once more changes nothing, so
a request for a new restore would succeed without restoring.
"""

from __future__ import annotations

import typing as t

from ....common.errors import Again, Problem, Remedy
from ....database.backup_manifest import BackupName
from ....database.restore_name import RestoreName
from ....service.starting.holds import RESTORE_UNFINISHED

if t.TYPE_CHECKING:
    from ....service.starting.holds import Seen

_FINISH = "To finish it, which keeps all events"
_SINCE = "all events written since"


def check_latest(nodes: Seen, resumed: str, latest: str) -> Problem | None:
    """Return a problem if backup_name=latest could mean the ``resumed`` restore, or one of the ``latest`` backup."""
    for name in _list_doubtful(nodes):
        if name.backup == resumed != latest and name.time <= BackupName.parse(latest).time:
            finish = Remedy(_FINISH, Again({"backup_name": resumed}))
            anew = Remedy("To restore the latest backup", Again({"backup_name": latest}), discards=_SINCE)
            return _report(name, finish, anew)
    return None


def check_repetition(nodes: Seen, target: str) -> Problem | None:
    """Return a problem if restore_again could mean either finishing the restore of this target or a new one."""
    for name in _list_doubtful(nodes):
        if name.target == target:
            finish = Again({"restore_again": ""})
            return _report(
                name, Remedy(_FINISH, finish), Remedy("To do it once more", finish, Again(), discards=_SINCE)
            )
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


def _report(name: RestoreName, *remedies: Remedy) -> Problem:
    """Return the problem of a restore that may or may not have ended, with the commands for both cases."""
    return Problem(
        RESTORE_UNFINISHED,
        f"the restore of {name.describe()} at {name.time} is recorded as unfinished, but an earlier release wrote that "
        "record, and a power cut may have brought it back. This command could mean that restore or a new one",
        "Nothing was restored",
        remedies=remedies,
    )
