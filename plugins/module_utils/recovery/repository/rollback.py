# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the history of an unmanaged node's log, whose owner can put back an older copy without telling anyone.

The node then reuses the number and the position of an abandoned epoch, so numbers cannot rank the two logs. A rollback
therefore begins a new history, as a restore does. So does a copy that is attached somewhere else, so that the
original can object if it still runs.
"""

from __future__ import annotations

import re
import typing as t

from ...database.lineage import ORIGINAL_HISTORY, History
from ...database.log.points import SECOND, format_second
from ...database.restore_name import RestoreName

if t.TYPE_CHECKING:
    from .competition import EpochRange
    from .segment_cutter import Branch
    from .survey import Survey


def find_history(branch: Branch, survey: Survey, recorded: History) -> History:
    """Return the history in which the repository has this log, or a new one if the log has replaced a stored one.

    ``recorded``: what this host has found last time; unknown if the node was attached since.
    """
    stretches = [each for each in survey.list_stretches() if each.database == branch.spans[0].epoch.id]
    own = [each for each in stretches if branch.find_epoch_span(each.epoch_id)]
    began = own[-1].history_began if own else 0
    others = [each for each in stretches if each.history_began >= began and not branch.has(each.epoch_id, each.end)]
    others = [each for each in others if not survey.claims.newest.demotes(*each.key)]
    is_new_here = not recorded.is_known or recorded.began > began  # until its first upload
    replaced = others or (own if is_new_here else [])
    if not _are_rivals(own, others) and (new := _begin_after(replaced, branch)):
        return new
    stored = History.parse(survey.find_writers(own[-1]).history) if began else ORIGINAL_HISTORY
    return stored if stored.began == began else _name(began, None)


def _begin_after(replaced: t.Sequence[EpochRange], branch: Branch) -> History | None:
    """Return the history that begins with the node's first start after these stretches; None if it has had none."""
    later = (span.epoch for span in branch.spans if all(span.epoch.time > each.last for each in replaced))
    epoch = next(later, None) if replaced else None
    return epoch and _name(max(epoch.time, replaced[-1].history_began + SECOND), epoch.position)


def _are_rivals(own: t.Sequence[EpochRange], others: t.Sequence[EpochRange]) -> bool:
    """Tell whether two nodes have uploaded side by side. A restart of one of them must not decide between them."""
    return any(it != other and it.first < other.last and other.first < it.last for it in own for other in others)


def _name(began: int, fork: int | None) -> History:
    """Return the history of a rollback, such as ``rollback@73418@20261218T140500Z``."""
    return History.parse(str(RestoreName("rollback", time=re.sub("[-:]", "", format_second(began)), fork=fork)))
