# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a restore that would give a clone the passwords of its original. Does no I/O.

Playbook clone appends the new passwords to the original's log, so every shorter log has the old ones. A clone may
therefore only go back to a state in which it has run itself. Its histories show these states: each began at its fork,
after the passwords had been replaced.
"""

from __future__ import annotations

import typing as t

from ....common.errors import Again, Playbook, Problem, Remedy
from ....database.backup_manifest import BackupName
from ....database.lineage import History, Origin
from ...repository.log_name import LogName
from ..choice.candidates import Candidate, list_candidates
from ..choice.sources import REPOSITORY
from ..staging.blueprint import Blueprint

if t.TYPE_CHECKING:
    from ..choice.source_choice import Surveys
    from .plan import RestorePlan
    from .request import RestoreRequest
    from .resumption import Nodes

CLONE_PASSWORDS = "clone-passwords"
VARIABLE = "eventstore_clone_of"
_LIST = Remedy("To list what can be restored", Playbook("backups"))


def check(request: RestoreRequest, plan: RestorePlan, surveys: Surveys, nodes: Nodes) -> Problem | None:
    """Return a problem unless the log of the plan is known to lack the passwords of the original."""
    if not request.original or (plan.is_resumed and _was_checked(request, plan, nodes)):
        return None
    if not plan.must_stage:
        return _check_staged(request, plan, nodes)
    if request.point and plan.source and plan.source["machine"] != REPOSITORY:
        return _check_cut(request, plan, list_candidates(surveys), nodes)
    # A whole backup, with any segments: they follow it, so they cut nothing off.
    for backup in map(Blueprint.unpack, plan.files.values()):
        if backup.cluster != request.cluster:
            found = f"{backup.name} is a backup of {backup.cluster}"
            return _report(request, found, {"backup_name": backup.name})
        name = BackupName.parse(LogName.find_backup(backup.name))
        is_known = any(_is_of_a_node(log.history, nodes) and _has_run(log) for log in list_candidates(surveys))
        if name.is_cut or (name.is_imported and not is_known):
            found = f"{backup.name} was not made by a node of {request.cluster}"
            return _report(request, found, {"restore_until": str(backup.position)})
    return None


def _was_checked(request: RestoreRequest, plan: RestorePlan, nodes: Nodes) -> bool:
    """Tell whether the holds show that this very restore has passed. It may since have deleted the evidence."""
    wanted = {VARIABLE: request.original, "backup_name": plan.named, "restore_until": request.until or ""}
    held = [node["hold"]["arguments"] for node in nodes.values() if node.get("hold")]
    return any({name: arguments.get(name, "") for name in wanted} == wanted for arguments in held)


def _check_cut(request: RestoreRequest, plan: RestorePlan, logs: t.Sequence[Candidate], nodes: Nodes) -> Problem | None:
    """Look for any log that has the same records as the chosen one, and shows that the clone has run with them."""
    source = plan.source
    chosen = next(log for log in logs if source and (log.machine, log.name) == (source["machine"], source["name"]))
    for log in logs:
        is_same = (log.epoch_id, log.cut) == (chosen.epoch_id, chosen.cut) and log.history.name != plan.history
        is_own = not log.offer.get("is_foreign") or _is_of_a_node(log.history, nodes)
        if is_same and is_own and (_has_run(log) or _was_never_cloned(log, logs, nodes)):
            return None
    found = f"the log would end at position {chosen.cut}, and nothing shows that playbook clone had changed it by then"
    until = str(request.until) if request.point and not request.point.aside else str(chosen.cut)
    return _report(request, found, {"restore_until": until})


def _has_run(log: Candidate) -> bool:
    """Tell whether the cluster that has written a log has run with it as it is after the cut."""
    if log.history.fork is not None:
        return log.history.fork <= log.cut
    has_begun = bool(log.history.began) and log.history.had_begun_at(log.record_before)
    return has_begun or log.cut == log.progress.log_end


def _is_of_a_node(history: History, nodes: Nodes) -> bool:
    """Tell whether a node has this history, which the original cannot have too."""
    return bool(history.began) and any(node.get("history") == history.name for node in nodes.values())


def _was_never_cloned(log: Candidate, logs: t.Iterable[Candidate], nodes: Nodes) -> bool:
    """Tell whether a log is of the database that playbook site has created. Data without a marker pass for that too."""
    if log.history.origin is not Origin.ORIGINAL or any(node.get("is_exchanged") for node in nodes.values()):
        return False
    histories = [other.history for other in logs if other.database == log.database]
    same = [node for node in nodes.values() if node.get("database") == log.database]
    histories += [History.parse(node.get("history", "")) for node in same]
    return not any(history.origin is Origin.RESTORE for history in histories)


def _check_staged(request: RestoreRequest, plan: RestorePlan, nodes: Nodes) -> Problem | None:
    """Judge an interrupted restore that reads no source. Its holds name the original if it has passed this check."""
    held = [node["hold"] for node in nodes.values() if node.get("hold")]
    if not held or any(hold["arguments"].get(VARIABLE) for hold in held):
        return None
    return Problem(
        CLONE_PASSWORDS,
        f"the interrupted restore {plan.history} has not checked whether its log has the passwords of "
        f"{request.original}",
        f"{request.nothing_was_done} Restore another backup of {request.cluster}, or its old data",
        remedies=[_LIST],
    )


def _report(request: RestoreRequest, found: str, source: t.Mapping[str, str]) -> Problem:
    """``source``: the options with which playbook clone gets the same events."""
    clone = Playbook("clone", {**source, "stop_cluster": request.cluster})
    purpose = f"To get the events that {request.original} had then, add the file with clone_password to this"
    remedies = [Remedy(purpose, clone, discards=f"all events of {request.cluster}"), _LIST]
    if request.backup and request.point:
        remedies.insert(0, Remedy("If the point is after the cloning, search all logs", Again(without="backup_name")))
    return Problem(
        CLONE_PASSWORDS,
        f"{request.cluster} is a clone, and could accept the passwords of {request.original} again: {found}",
        request.nothing_was_done.rstrip("."),
        remedies=remedies,
    )
