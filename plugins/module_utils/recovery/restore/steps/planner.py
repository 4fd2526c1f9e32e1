# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of the playbooks restore and clone. A dry run makes the same ones. Does no I/O."""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace

from ....common.errors import Again, Playbook, Problem, Remedy, ServiceError
from ....database.backup_manifest import BackupName
from ....database.lineage import History
from ....database.log.points import SECOND, format_second
from ....database.restore_name import RestoreName
from ...backup.lookup import LATEST
from ..choice import source_choice
from ..choice.candidates import has_other_last_record
from ..choice.sources import ASIDE, BACKUP, NODE, REPOSITORY
from ..staging import costs
from . import resumption
from .plan import RestorePlan

if t.TYPE_CHECKING:
    from ....cluster.gossip.types import ClusterFacts
    from ..choice.candidates import Offer, OfferSurvey
    from .request import RestoreRequest

_MOST_SOURCES_OF_A_HOST = 4
_SOURCE_ORDER = (NODE, ASIDE, BACKUP)


class Refusal(Exception):
    """The restore must not go on."""

    def __init__(self, heading: str, *remedies: Remedy, problems: t.Sequence[Problem] = ()) -> None:
        """``heading`` and its ``remedies`` are printed before the ``problems``."""
        super().__init__(heading)
        self.heading, self.remedies, self.problems = heading, remedies, problems


class StagedFiles(t.TypedDict):
    """The complete set of new files that an earlier run has left on a node."""

    purpose: str  # the name of the blueprint
    history: str  # the name of the restore; empty up to 2.3.0
    shared: int  # the position up to which the old and the new log are equal; 0 if unknown


def check_request(request: RestoreRequest, gossip: ClusterFacts | None) -> None:
    """Raise Refusal for a confirmation that names another cluster, and for an unsafe use of --limit."""
    if request.restore_again not in ("", request.cluster):
        text = f"restore_again is {request.restore_again}, but the cluster is {request.cluster}"
        raise Refusal("", problems=[Problem("restored-before", text, "Nothing was restored")])
    if request.restore_discard not in ("", request.cluster):
        text = f"restore_discard is {request.restore_discard}, but the cluster is {request.cluster}."
        raise Refusal(f"{request.nothing_was_done} {text}")
    if request.other_hosts:
        _check_restore_of_some_hosts(request, gossip)


def _check_restore_of_some_hosts(request: RestoreRequest, gossip: ClusterFacts | None) -> None:
    """Raise Refusal unless --limit restores a whole backup of this cluster, and the other hosts keep quorum."""
    everywhere, others = Again(without_limit=True), ", ".join(request.other_hosts)
    if request.clone_of:
        text = f"{request.nothing_was_done} All hosts of {request.cluster} must get the same data."
        raise Refusal(text, Remedy("To clone to all of them", everywhere))
    stopping = [it for it in gossip["members"] if it["in_sync"] and it["host"] in request.hosts] if gossip else []
    if not gossip or not gossip["has_quorum"] or len(stopping) > gossip["can_lose"]:
        raise Refusal(
            f"{request.nothing_was_done} Without these hosts {request.cluster} is not known to have quorum, and the "
            f"nodes of {others} could replace the backup with what they have.",
            Remedy("To restore all hosts at once", everywhere),
        )
    if request.point is not None:
        text = f"{request.nothing_was_done} The other nodes would give these hosts all later events again."
        raise Refusal(text, Remedy("To take all nodes back", everywhere))


def begin_or_resume(
    request: RestoreRequest, backup: str, nodes: resumption.Nodes, staged: t.Mapping[str, StagedFiles], now: str
) -> RestorePlan:
    """Draft the plan of a new restore, or of what an interrupted one has left to do. Refuse to repeat a finished one.

    ``staged``: by node. ``now`` must come from the nodes' clocks: in a name without a position, it is compared with the
    times of records.

    No node stops before all have staged their files. So a run that finds an exchange half done needs no source, which
    may have been the very log that is now half moved.
    """
    if request.other_hosts:  # they keep all events, so the history stays
        return RestorePlan(history="")
    history = resumption.choose_restore_name(
        nodes,
        resumption.name_target(backup, request.point),
        _choose_start_time(nodes, now),
        again=bool(request.restore_again),
        is_clone=bool(request.clone_of),
        cluster=request.cluster,
    )
    if isinstance(history, Problem):
        raise Refusal("", problems=[history])
    is_resumed = any(node.get("restore") == history for node in nodes.values())
    unreplaced = [name for name, node in nodes.items() if node.get("history") != history]
    is_staged = is_resumed and all(name in staged and is_staged_for(staged[name], history) for name in unreplaced)
    return RestorePlan(
        history,
        is_resumed=is_resumed,
        must_stage=not is_staged,
        must_replace=not resumption.has_replaced_all_data(nodes, history),
    )


def _choose_start_time(nodes: resumption.Nodes, now: str) -> str:
    """Return the time for the name of a new restore: later than all former histories, even if a clock stepped back."""
    earliest = 0
    for node in nodes.values():
        earliest = max(earliest, History.parse(str(node.get("history", ""))).began + SECOND)
    return max(now, re.sub("[-:]", "", format_second(earliest)).zfill(len(now)))


def add_fork_to_name(plan: RestorePlan, work: costs.Work) -> RestorePlan:
    """Add to the name of a new restore the position at which its log ends, now that the nodes have measured it."""
    if not plan.history or plan.is_resumed:
        return plan
    for of_host in work.values():
        for cost in of_host.values():  # all nodes get the same log
            return replace(plan, history=str(RestoreName.parse(plan.history)._replace(fork=cost["position"])))
    return plan


def is_staged_for(staged: StagedFiles, history: str) -> bool:
    """Tell whether staged files belong to the restore of this name. Up to 2.3.0, they named only their backup."""
    if staged["history"]:
        return staged["history"] == history
    name = RestoreName.parse(history)
    return BackupName.parse(staged["purpose"]).is_cut if name.until else staged["purpose"] == name.backup


def list_equal_offers(chosen: Offer, survey: OfferSurvey, unfinished: str) -> list[Offer]:
    """List the logs of one host that give the same result as the chosen one, a node's own log first.

    ``unfinished``: the name of this restore. A log that an interrupted run has already restored is no source.
    """
    equal: list[Offer] = []
    for offer in survey["offers"]:
        is_same = (offer["epoch"], offer["kept"]["end"]) == (chosen["epoch"], chosen["kept"]["end"])
        is_same = is_same and not has_other_last_record(offer, chosen)
        is_exact = offer["is_whole"] and offer["may_revive"] <= chosen["may_revive"]
        is_as_intact = chosen["faults"] or not offer["faults"]
        if is_same and is_exact and is_as_intact and offer["history"] != unfinished and "unfit_version" not in offer:
            equal.append({**offer, "proposal": chosen["proposal"], "time_before": chosen["time_before"]})
    equal.sort(key=lambda offer: (_SOURCE_ORDER.index(offer["kind"]), -offer["base_end"]))
    return equal[:_MOST_SOURCES_OF_A_HOST]


def require_fit_version(chosen: Offer, surveys: t.Iterable[OfferSurvey], unfinished: str, version: str) -> None:
    """Raise ServiceError if nodes of this version may start neither with the chosen log nor with an equal one."""
    unfit = chosen.get("unfit_version")
    if unfit and not any(list_equal_offers(chosen, survey, unfinished) for survey in surveys):
        raise ServiceError(
            f"the log is of version {unfit}, and {version} may not start with its data. No backup or continuous "
            f"backup that {version} can use has all events up to that point",
            where=source_choice.describe_source(chosen),
            hint=f"{source_choice.REFUSED}. Choose a time before the last upload of {version}, or the backup_name of "
            f"one of its backups. For a later point, restore with eventstore_version {unfit}",
            remedies=[Remedy("To see the version of each backup", Playbook("backups"))],
        )


def require_events(request: RestoreRequest, plan: RestorePlan) -> None:
    """Raise Refusal if ``latest`` has turned out to be the backup of an empty cluster.

    A list of off-site backups shows only names, and up to 2.11.0 a manifest did not call a long idle log empty.
    """
    if request.backup == LATEST and not plan.is_resumed and plan.source and plan.source.get("is_empty"):
        name = plan.source["name"]
        text = f"the latest backup, {name}, has no event of a client, so it is probably that of a new, empty cluster"
        remedies = [
            Remedy("To list the backups", Playbook("backups")),
            Remedy("To restore the empty one", Again({"backup_name": name}), discards="all events of the cluster"),
        ]
        hint = f"{request.nothing_was_done} Set backup_name to an earlier backup"
        raise Refusal("", problems=[Problem("backup-missing", text, hint, remedies=remedies)])


def choose_data_to_delete(request: RestoreRequest, plan: RestorePlan, work: costs.Work) -> RestorePlan:
    """Add to a plan the hosts that must DELETE their old data, or only their old index, to make room.

    Raise Refusal without restore_discard, if the room would not suffice, or if those data may be the only source.
    """
    data_hosts, index_hosts, problems = [], [], []
    for host, of_nodes in work.items():
        full_disks = costs.list_full_disks(of_nodes.values())
        full_index_disks = costs.list_full_index_disks(of_nodes.values())
        if full_disks:
            data_hosts.append(host)
        elif full_index_disks:
            index_hosts.append(host)
        problems += costs.report_full_disks(host, full_disks, full_index_disks)
    if not problems:
        return plan
    would_fit = all(costs.fits_after_deletion(of_nodes.values()) for of_nodes in work.values())
    is_backed_up = bool(plan.backup or plan.stored_log or request.clone_of)  # no file has to come from the old data
    may_delete = would_fit and (is_backed_up or not data_hosts)
    if may_delete and request.restore_discard:
        return replace(plan, delete_data_on=tuple(data_hosts), delete_index_on=tuple(index_hosts))
    heading = f"{request.nothing_was_done} The new files do not fit beside the old ones."
    if may_delete:
        remedy = _suggest_deleting_data if data_hosts else costs.suggest_deleting_index
        raise Refusal(heading, remedy(request.cluster), problems=problems)
    if would_fit:
        heading += " With the backup_name of a backup from after the point, restore_discard can make room."
    raise Refusal(heading, problems=problems)


def count_relayed_in_outage(plan: RestorePlan, work: costs.Work) -> int:
    """Return the bytes that pass through the controller while the nodes are stopped.

    Hosts that DELETE their data get their files only then. A host needs no controller for those of the repository.
    """
    if set(plan.files) <= {REPOSITORY}:
        return 0
    return sum(cost["transfer"] for host in plan.delete_data_on for cost in work[host].values())


def _suggest_deleting_data(cluster: str) -> Remedy:
    """Return the command that makes room by deleting the old data."""
    return Remedy(
        "To delete the old data first, and keep the nodes down during the copy",
        Again({"restore_discard": cluster}),
        discards="the old data for good, so that this restore cannot be undone",
    )


def require_confirmation(request: RestoreRequest, plan: RestorePlan) -> None:
    """Raise Refusal, with the plan in it, if all data would be replaced and stop_cluster does not name the cluster."""
    if request.other_hosts or request.is_dry_run or request.is_confirmed:
        return
    source = request.clone_of or ("a backup" if request.point is None else "an earlier point")
    heading = f"{request.nothing_was_done} This replaces all data of {request.cluster} with those of {source}."
    discards = f"all events of {request.cluster}" if request.clone_of else "all events written after that"
    purpose = "If you want that, type the cluster's name"
    remedies = [Remedy(purpose, Again({"stop_cluster": request.cluster}), discards=discards)]
    if plan.offsite_backup not in ("", plan.backup):
        remedies.append(Remedy("To only download and preview it", Again({"backup_name": plan.offsite_backup})))
    raise Refusal("\n".join([heading, *plan.format_lines()]), *remedies)
