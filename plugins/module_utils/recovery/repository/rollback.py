# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Finds the history of an unmanaged node's log, whose owner can put back an older copy without telling anyone.

The node then reuses the number and the position of an abandoned epoch, so numbers cannot rank the two logs. A rollback
therefore begins a new history, as a restore does. Its name follows from the log and the repository alone.
"""

from __future__ import annotations

import re
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import ORIGINAL_HISTORY, History
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import SECOND, format_second
from ansible_collections.eventstore.cluster.plugins.module_utils.database.restore_name import RestoreName

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.branch import Branch
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.competition import Stretch
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.survey import Survey


def find_history(branch: Branch, survey: Survey) -> History:
    """Return the history in which the repository has this log, or a new one if the log has replaced a stored one."""
    stretches = [each for each in survey.list_stretches() if each.database == branch.spans[0].epoch.id]
    own = [each for each in stretches if branch.find_epoch_span(each.epoch_id)]
    began = own[-1].history_began if own else 0
    others = [each for each in stretches if each.history_began >= began and not branch.has(each.epoch_id, each.end)]
    others = [each for each in others if not survey.claims.newest.demotes(*each.key)]
    if others and not _are_rivals(own, others):
        ended = max(each.last for each in others)
        if epoch := next((span.epoch for span in branch.spans if span.epoch.time > ended), None):
            return _name(max(epoch.time, others[-1].history_began + SECOND), epoch.position)
    if not began:
        return ORIGINAL_HISTORY
    stored = History.parse(survey.find_writers(own[-1]).history)
    return stored if stored.began == began else _name(began, None)


def _are_rivals(own: t.Sequence[Stretch], others: t.Sequence[Stretch]) -> bool:
    """Tell whether two nodes have uploaded side by side. A restart of one of them must not decide between them."""
    return any(it != other and it.first < other.last and other.first < it.last for it in own for other in others)


def _name(began: int, fork: int | None) -> History:
    """Return the history of a rollback, such as ``rollback@73418@20261218T140500Z``."""
    return History.parse(str(RestoreName("rollback", time=re.sub("[-:]", "", format_second(began)), fork=fork)))


__all__ = ["find_history"]
