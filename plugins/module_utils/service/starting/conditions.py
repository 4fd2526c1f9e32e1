# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether the nodes of a service may start, on Linux and on Windows.

Pure: the facts of the nodes and a sweep come in, the refusals go out. There are three lists. start_empty does not
override ``CONDITIONS``. A node that fails ``DATA_CONDITIONS`` starts only with start_empty, without these data.
``CLUSTER_CONDITIONS`` need the answers of the other nodes.
"""

from __future__ import annotations

import enum
import typing as t
from dataclasses import dataclass, field, replace

from ...cluster.gossip.view import ClusterView
from ...common.errors import Again, Playbook, Problem, Remedy
from ...common.playbooks.table import Operation
from ...common.quorum import count_common_nodes, quorum
from ...common.sentences import EMPTY_HINT
from ...common.versions import is_newer
from ...database import identity
from ...database.history_marker import LastData
from ...database.identity import NodeData
from ..stopping import conditions as stopping
from ..stopping import surplus
from . import holds

if t.TYPE_CHECKING:
    from ...common.endpoint import Endpoint
    from ...database.data_directory import Data
    from .place import Place
    from .survey import HasData, Survey

EMPTY, DAMAGED = "start-empty", "data-damaged"
_SOLVED_BY_EMPTYING = frozenset(
    {
        DAMAGED,
        identity.TWO,
        holds.RESTORE_UNFINISHED,
        "data-missing",
        "data-left-behind",
        "index-left-behind",
        "data-newer",
        "data-exchanged",
    }
)
RECOVER_FIRST = Remedy("To see how far each log goes, and start the nodes that have data", Playbook("recover"))
Problems = t.Iterator[Problem]


class StartReason(enum.Enum):
    """Why the question is asked."""

    START = "nothing of the service runs"
    RESTART = "the service is stopped and started; it is asked before the stop"
    HOLD = "the service is stopped for an operation, which may bring other data before the start"
    RUNNING = "the service runs, and its manager may have kept a node down"


@dataclass(frozen=True)
class StartingNode:
    """The facts of one node of the service. ``runs``: it has a database open. ``data``: those in its directory.

    ``is_new``: it has no data, and never had any. ``losses``, ``index_faults``: what preflight reports too, as
    ``service/running/data.py`` and ``database/index_directory.py`` find it.
    ``corruption``: what is wrong with its files.
    """

    place: Place
    runs: bool = False
    hold: holds.Hold | None = None
    data: Data | None = None
    last: LastData = field(default_factory=LastData)
    is_new: bool = False
    is_half_restored: bool = False
    losses: t.Sequence[Problem] = ()
    index_faults: t.Sequence[Problem] = ()
    corruption: t.Sequence[str] = ()


class Member(t.NamedTuple):
    """A planned node of the cluster. ``is_starting``: the same task starts the services of its machine."""

    name: str
    host: str
    addresses: frozenset[Endpoint]
    data: NodeData = NodeData()
    is_starting: bool = False


@dataclass(frozen=True)
class Cluster:
    """The cluster as the task has it, and what the operator has typed. ``was_seen``: a play has looked at its data."""

    name: str
    size: int = 0
    members: t.Sequence[Member] = ()
    was_seen: bool = False
    is_new: bool = False
    is_overridden: bool = False
    corrupt: t.Collection[str] = ()  # the members that are known to have a corrupt chunk
    gone: t.Collection[str] = ()  # the addresses of the hosts that leave, or are declared lost

    def split(self, places: t.Iterable[Place]) -> tuple[list[Member], list[Member]]:
        """Split the members into those of these nodes, and all others."""
        addresses = {address for place in places for address in place.addresses}
        own = [member for member in self.members if member.addresses & addresses]
        return own, [member for member in self.members if member not in own]


@dataclass(frozen=True)
class StartContext:
    """A service that is to run. ``obstacles``: why its program would not come up, as its platform has found them.

    ``size_before``: the ClusterSize with which it runs until its stop. ``keeps_down``: it is a built-in manager, which
    can start some nodes and keep others down. ``operation``: that for which the task holds nodes.
    ``hold_owner``: set if this run has held the nodes. ``hold_arguments``: those of the operation.
    ``survey``: takes the place of the data in ``cluster``, where no play has looked at them.
    """

    service: str
    version: str
    occasion: StartReason
    nodes: t.Sequence[StartingNode]
    cluster: Cluster | None = None
    obstacles: t.Sequence[str] = ()
    size_before: int = 0
    is_manager: bool = False
    keeps_down: bool = False
    operation: Operation = holds.NO_OPERATION
    hold_owner: str = ""
    hold_arguments: t.Mapping[str, str] = field(default_factory=dict)
    release_hold: bool = False
    start_empty: bool = False
    is_dry_run: bool = False
    survey: Survey | None = None

    @property
    def places(self) -> list[Place]:
        return [node.place for node in self.nodes]

    @property
    def sizes(self) -> list[int]:
        """The ClusterSize of each node at its next start."""
        return [int(place.effective.value("ClusterSize")) for place in self.places if place.effective]

    @property
    def machine(self) -> str:
        """The inventory's name of the machine; empty if the task does not tell it."""
        own = self.cluster.split(self.places)[0] if self.cluster else []
        return own[0].host if own else ""


class Sweep(t.NamedTuple):
    """The answers of the nodes. ``sizes``: the ClusterSize with which they run, of those that say it."""

    view: ClusterView
    sizes: stopping.ByNode


# -- the decision ------------------------------------------------------------------------------------------------------


def find_refusals(case: StartContext) -> list[Problem]:
    """Return the first reason against the start that needs no other node; empty if there is none."""
    for condition in CONDITIONS:
        problems = list(condition(case))
        if problems:
            return problems
    if case.start_empty:
        return []
    kept_down = list_kept_down(case)
    faults = (problem for node in case.nodes if node not in kept_down for problem in find_data_faults(case, node)[:1])
    return [advise_to_empty(problem, case.machine) for problem in faults]


def find_cluster_refusals(case: StartContext, sweep: Sweep) -> list[Problem]:
    """Return the reasons against the start that the other nodes give; empty if there are none."""
    return [problem for condition in CLUSTER_CONDITIONS for problem in condition(case, sweep)]


def needs_sweep(case: StartContext) -> bool:
    """Tell whether the answers of the other nodes matter."""
    if _would_be_alone(case) or _adds_voter(case):
        return True
    return bool(_find_new_size(case) or list_discarding(case) or _check_new_nodes(case) or _may_copy_corruption(case))


def find_data_faults(case: StartContext, node: StartingNode) -> list[Problem]:
    """Return why a node must not start with the data that it has, or without those that it had."""
    if case.occasion is StartReason.HOLD:
        return []
    return [problem for condition in DATA_CONDITIONS for problem in condition(case, node)]


def list_discarding(case: StartContext) -> list[StartingNode]:
    """List the nodes that give up their data, because the operator has said start_empty."""
    return [node for node in case.nodes if case.start_empty and find_data_faults(case, node)]


def list_kept_down(case: StartContext) -> list[StartingNode]:
    """List the nodes without their data beside which a manager starts: its other nodes may be what the quorum needs."""
    lost = [node for node in case.nodes if node.losses]
    may_start = case.keeps_down and case.occasion is StartReason.START and len(lost) < len(case.nodes)
    return lost if may_start and not case.start_empty else []


def list_new_voters(case: StartContext) -> list[StartingNode]:
    return [node for node in case.nodes if node.is_new and node.place.votes and case.occasion is StartReason.START]


def is_all_new(case: StartContext) -> bool:
    """Tell whether no voting node of the service has data, so that the others' quorum cannot depend on its start."""
    return all(node.is_new for node in case.nodes if node.place.votes and not node.place.in_memory)


def expects_quorum(case: StartContext) -> bool:
    """Tell whether enough other nodes have data to elect a leader, and are about to if this one gives up its own."""
    is_refill = bool(list_discarding(case))
    if case.survey and not is_refill:
        return sum(map(bool, (case.survey.others or {}).values())) >= quorum(max(case.sizes, default=1))
    if not case.cluster:
        return False
    others = case.cluster.split(case.places if is_refill else [node.place for node in list_new_voters(case)])[1]
    full = [member for member in others if member.data.has_data]
    are_coming = not is_refill or any(member.is_starting for member in full)
    return are_coming and len(full) >= quorum(max(case.cluster.size, 1))


def awaits_survey(case: StartContext) -> bool:
    """Tell whether the controller has yet to look at the other hosts, unless their nodes have quorum."""
    return bool(case.survey and case.survey.others is None and _check_new_nodes(case))


def advise_refill(machine: str) -> Remedy:
    return Remedy(
        "To copy all events from the other nodes, if they have quorum",
        Playbook("start", {"start_empty": machine}),
        discards=f"events that only {machine} has",
    )


def report_corruption(findings: t.Sequence[str], machine: str, where: str = "") -> Problem:
    """Name the corrupt files of a node, and the two ways to fix them."""
    more = f"; and {len(findings) - 3} more" if len(findings) > 3 else ""
    repair = Remedy("To repair only these files", Playbook("repair", limit=[machine] if machine else ()))
    text = f"its database is corrupt: {'; '.join(findings[:3])}{more}"
    return advise_to_empty(Problem(DAMAGED, text, EMPTY_HINT, where, [repair]), machine)


def advise_to_empty(problem: Problem, machine: str) -> Problem:
    """Put the command for this machine in the place of the general advice to start empty."""
    if not machine or problem.code not in _SOLVED_BY_EMPTYING:
        return problem
    return replace(
        problem,
        hint=problem.hint.replace(f"{EMPTY_HINT}. ", "").replace(EMPTY_HINT, "").strip(),
        remedies=[*problem.remedies, advise_refill(machine)],
    )


# -- the conditions on the machine -------------------------------------------------------------------------------------


def _is_still_held_by_its_operation(case: StartContext) -> Problems:
    for node in case.nodes if case.hold_owner else ():
        yield from filter(None, [holds.check_own(node.hold, case.hold_owner, node.place.name)])


def _gets_data(case: StartContext) -> bool:
    """Tell whether empty nodes get data from the task's operation or from other nodes, or are meant to stay empty."""
    if case.operation.traits.restores_backup or case.operation.traits.is_migration:
        return True
    cluster = case.cluster
    return bool(cluster and (cluster.is_new or any(member.data.has_data for member in cluster.members)))


def _is_held_by_no_other(case: StartContext) -> Problems:
    for node in case.nodes:
        if node.hold and node.hold.awaits_data and _gets_data(case):
            continue
        is_released = case.release_hold and node.hold and node.hold.may_be_released
        if node.hold and not is_released and not node.hold.belongs_to(case.operation):
            yield holds.explain(node.hold, node.place.name, case.machine)
        elif problem := holds.check_same_migration(node.hold, case.hold_arguments, node.place.name):
            yield problem


def _can_run(case: StartContext) -> Problems:
    # A migration checks this in a dry run. Its real stop must also hold nodes that keep failing to start.
    is_for_good = case.occasion is StartReason.HOLD and case.operation.traits.is_migration and not case.is_dry_run
    if case.obstacles and not is_for_good:
        yield Problem("cannot-start", "; ".join(dict.fromkeys(case.obstacles)), "Nothing was changed")


def _deletes_nothing_as_its_index(case: StartContext) -> Problems:
    for node in case.nodes:
        if case.occasion in (StartReason.START, StartReason.RESTART) or (
            case.occasion is StartReason.RUNNING and not node.runs
        ):
            yield from node.index_faults


CONDITIONS: tuple[t.Callable[[StartContext], Problems], ...] = (
    _is_still_held_by_its_operation,
    _is_held_by_no_other,
    _can_run,
    _deletes_nothing_as_its_index,
)


# -- the conditions on the data of a node ------------------------------------------------------------------------------


def _joins(case: StartContext, node: StartingNode) -> bool:
    """Tell whether the data of a node are in question: one that runs has joined with them already."""
    return not node.runs or case.start_empty


def _is_not_half_restored(case: StartContext, node: StartingNode) -> Problems:
    if node.is_half_restored and _joins(case, node):
        text = f"a restore or repair was interrupted, and has replaced only a part of the data in {node.place.db}"
        see = Remedy("To see the commands that finish or abandon it", Playbook("status"))
        yield Problem(holds.RESTORE_UNFINISHED, text, EMPTY_HINT, remedies=[see])


def _has_its_data(case: StartContext, node: StartingNode) -> Problems:
    if case.occasion is not StartReason.RUNNING or case.start_empty:  # else the manager says why it keeps the node down
        yield from node.losses


def _is_not_corrupt(case: StartContext, node: StartingNode) -> Problems:
    if node.corruption and (case.occasion is not StartReason.RUNNING or _joins(case, node)):
        yield report_corruption(node.corruption, case.machine)


def _is_not_older_than_its_data(case: StartContext, node: StartingNode) -> Problems:
    """Where the record vouches for the data, the machine knows its last version, and preflight or a rollback decide."""
    mark = node.last.mark if node.data and _joins(case, node) else None
    if mark and is_newer(mark.version, case.version) and not node.last.is_vouched_for:
        yield Problem(
            "data-newer",
            f"the data in {node.place.db} were last used by {mark.version}, and {case.version} would start with them",
            f"Set eventstore_version to {mark.version}, or put the node's own data back. {EMPTY_HINT}",
        )


def _list_others_to_compare(case: StartContext, node: StartingNode) -> list[Member]:
    """List the nodes whose data must fit those of this one; none if it has no events, or all get a new database."""
    if not case.cluster or case.cluster.is_new or not (node.data and node.data.log_end and _joins(case, node)):
        return []
    return case.cluster.split([node.place])[1]


def _has_the_database_of_the_others(case: StartContext, node: StartingNode) -> Problems:
    own = NodeData(True, node.data.identity if node.data else "", node.last.history)
    others = [member.name for member in _list_others_to_compare(case, node) if member.data.differs_from(own)]
    if others:
        yield Problem(
            identity.TWO,
            f"{_name_members(case, [node])} has another database than {', '.join(others)}, or one from before a "
            "restore; one side would delete its events to join the other",
            EMPTY_HINT,
            remedies=[Remedy("To see how to keep either", Playbook("status"))],
        )


def _is_compared_after_an_exchange(case: StartContext, node: StartingNode) -> Problems:
    others = _list_others_to_compare(case, node)
    is_alone = case.cluster and case.cluster.was_seen and all(member.data.has_data is None for member in others)
    if others and is_alone and node.last.is_exchanged:
        yield Problem(
            "data-exchanged",
            f"the data in {node.place.db} are not those with which it ran last, and those of "
            f"{', '.join(member.name for member in others)} were not seen. If they differ, one side deletes its events",
            EMPTY_HINT,
            remedies=[Remedy("To compare the data of all hosts, and start it", Playbook("start"))],
        )


def _is_a_replica_of_the_voters(case: StartContext, node: StartingNode) -> Problems:
    """Refuse a reinstalled replica that may be of a site that was given up: it would delete that site's last events."""
    unseen = [member.name for member in _list_others_to_compare(case, node) if member.data.has_data is None]
    may_be_all_voters = case.cluster and case.cluster.was_seen and len(unseen) >= max(case.cluster.size, 1)
    if may_be_all_voters and not node.place.votes and node.last.mark and not node.last.noted:
        yield Problem(
            "data-exchanged",
            f"the host has no record of the data in {node.place.db}, and those of {', '.join(unseen)} were not "
            "seen. If they are from before a promotion, the replica deletes the events that only it has",
            "",
            remedies=[
                Remedy("To compare the data of all hosts", Again(without_limit=True)),
                Remedy("If the host is of a site that was lost, to see how it returns", Playbook("promote")),
            ],
        )


DATA_CONDITIONS: tuple[t.Callable[[StartContext, StartingNode], Problems], ...] = (
    _is_not_half_restored,
    _has_its_data,
    _is_not_corrupt,
    _is_not_older_than_its_data,
    _has_the_database_of_the_others,
    _is_compared_after_an_exchange,
    _is_a_replica_of_the_voters,
)


# -- the conditions on the cluster -------------------------------------------------------------------------------------


def _counts_voters(case: StartContext) -> bool:
    """Tell whether the other voters can be found, by the endpoints or the seeds, and the operator lets them count."""
    if case.cluster and case.cluster.is_overridden:
        return False
    return bool(case.cluster and case.cluster.members) or bool(case.survey and case.occasion is StartReason.START)


def _list_joining(case: StartContext) -> list[StartingNode]:
    """List the voters that a start of the stopped service adds. Those of a manager may have outlived it."""
    return [node for node in case.nodes if node.place.votes and not node.runs and case.occasion is StartReason.START]


def _adds_voter(case: StartContext) -> bool:
    return _counts_voters(case) and bool(list_new_voters(case))


def _find_new_size(case: StartContext) -> int:
    """Return the ClusterSize with which a voting node joins, if it does not run with it already; else 0."""
    effective = case.nodes[0].place.effective if case.nodes else None
    if not effective or not _counts_voters(case):
        return 0
    if case.is_manager:  # its nodes do not tell their sizes, so only playbook scale can judge a change of them
        return max(case.sizes) if _list_joining(case) else 0
    if "ReadOnlyReplica" in effective and effective.value("ReadOnlyReplica"):
        return 0
    size = int(effective.value("ClusterSize"))
    is_changed = case.occasion is not StartReason.RUNNING and case.size_before not in (0, size)
    return size if case.occasion is StartReason.START or is_changed else 0


def _would_be_alone(case: StartContext) -> bool:
    """Tell whether a restart would make a cluster of one out of a member of a larger cluster."""
    return (
        case.occasion is StartReason.RESTART and case.cluster is not None and case.size_before > 1 and 1 in case.sizes
    )


def _stays_a_member(case: StartContext, sweep: Sweep) -> Problems:
    """Refuse that, unless the operator has overridden the quorum check and the other nodes are seen to be down."""
    if not case.cluster or not _would_be_alone(case):
        return
    alive = [node for node in sweep.view.nodes if node.is_alive and stopping.votes(node)]
    if case.cluster.is_overridden and 0 < len(alive) <= len(case.nodes):
        return
    hint = f"Put ClusterSize and the other options of the cluster back into {case.places[0].config}"
    if case.cluster.is_overridden and not alive:
        hint += ". If the other nodes are gone for good, add cluster.endpoints, so that the task sees them down"
    yield Problem(
        "surplus-node",
        f"it runs in a cluster of {case.size_before} nodes, but its next start would have ClusterSize 1. It would "
        "accept writes alone, which makes two leaders (split brain)",
        f"Nothing was stopped. {hint}",
        remedies=[Remedy("If the ClusterSize changes", Playbook("scale"))],
    )


def _has_a_place(case: StartContext, sweep: Sweep) -> Problems:
    size = _find_new_size(case)
    if size and not _would_be_alone(case):
        view = ClusterView(sweep.view.views, max(sweep.view.cluster_size, size))
        own = frozenset().union(*(place.addresses for place in case.places))
        if not own:  # it listens on all addresses, and gossip may not have noticed its stop yet
            own = frozenset(node.key for node in view.nodes if not node.answers)
        planned = {node.key: node.target.cluster_size for node in view.nodes if node.target}
        sizes = {key: running for key, running in {**planned, **sweep.sizes}.items() if running}
        count = max(1, len({place.addresses for place in case.places if place.votes}))
        problem = check_surplus(view, own, size, before=case.size_before, sizes=sizes, count=count)
        if problem and not case.size_before and (unlisted := _list_unlisted(case, sweep)):
            problem = surplus.report_unlisted(unlisted, "has the place of this node")
        yield from filter(None, [problem])


def _joins_no_unlisted_voter(case: StartContext, sweep: Sweep) -> Problems:
    """Refuse also if there is a place: the inventory's node that has lost it may return."""
    if _adds_voter(case) and (unlisted := _list_unlisted(case, sweep)):
        yield surplus.report_unlisted(unlisted, "a new voter beside it makes two leaders possible (split brain)")


def _list_unlisted(case: StartContext, sweep: Sweep) -> list[str]:
    """List the addresses of the other hosts that run a voter, and that the endpoints lack."""
    own = stopping.find_stopped_nodes(sweep.view, _name_stop(case, case.nodes))
    unlisted = surplus.find_unlisted(sweep.view, case.cluster.gone if case.cluster else ())
    return [node.key.host for node in unlisted if node not in own]


def _check_new_nodes(case: StartContext) -> Problem | None:
    """Return the problem that the nodes without data are, unless the others have quorum."""
    cluster, new = case.cluster, list_new_voters(case)
    if new and case.survey:
        return _check_survey(case.survey, _name_members(case, new))
    if not new or not cluster or cluster.is_new or not cluster.was_seen:
        return None
    has_data = {member.name: member.data.has_data for member in cluster.split(node.place for node in new)[1]}
    return check_empty_nodes([_name_members(case, new)], has_data, cluster.name) if has_data else None


def _check_survey(survey: Survey, empty: str) -> Problem | None:
    """Do as ``check_empty_nodes``, with advice for a task whose inventory the playbooks may be unable to use."""
    if survey.is_new or survey.others == {}:  # the latter: this service runs all voters
        return None
    problem = check_empty_nodes([empty], survey.others or {}, survey.cluster)
    hint = (
        "Switch on all hosts, and start the nodes that have data first. To discard the events that only they have, "
        f"add cluster: {{new: {survey.cluster}}} to the task"
    )
    if any((survey.others or {}).values()):
        hint += (
            ". If the other hosts have lost their data for good, also use --limit, with the hosts that have data and "
            "only as many empty ones as a quorum needs. Once they have a leader, run the task on all hosts without new"
        )
    return problem and replace(problem, hint=hint, remedies=[])


def _cannot_outvote_the_others(case: StartContext, sweep: Sweep) -> Problems:
    problem = _check_new_nodes(case)
    if problem and not (case.is_dry_run and expects_quorum(case)):
        others = stopping.StopContext([sweep.view], _name_stop(case, list_new_voters(case)), sweep.sizes)
        if others.cluster.master not in others.staying or len(others.staying) < others.needed:
            yield problem if case.survey else replace(problem, hint=f"{problem.hint} (es_service: cluster.new)")


def _can_be_refilled(case: StartContext, sweep: Sweep) -> Problems:
    if list_discarding(case) and not (case.is_dry_run and expects_quorum(case)):
        yield from filter(None, [check_refill(case, sweep.view)])


def _may_copy_corruption(case: StartContext) -> bool:
    is_new = case.occasion is StartReason.START and any(node.is_new for node in case.nodes)
    return bool(is_new and case.cluster and case.cluster.corrupt)


def _has_an_intact_source(case: StartContext, sweep: Sweep) -> Problems:
    if _may_copy_corruption(case):
        yield from filter(None, [_check_source(case, sweep.view)])


def _check_source(case: StartContext, view: ClusterView) -> Problem | None:
    """Return the problem if an empty node would replicate from a leader that is known to be corrupt."""
    if case.cluster and view.master:
        for member in case.cluster.split(case.places)[1]:
            if member.name in case.cluster.corrupt and member.addresses & view.master.addresses:
                return report_corrupt_leader(member.name)
    return None


CLUSTER_CONDITIONS: tuple[t.Callable[[StartContext, Sweep], Problems], ...] = (
    _stays_a_member,
    _joins_no_unlisted_voter,
    _has_a_place,
    _cannot_outvote_the_others,
    _can_be_refilled,
    _has_an_intact_source,
)


def check_refill(case: StartContext, view: ClusterView) -> Problem | None:
    """Return the problem unless the others have quorum: a node that starts empty copies everything from them."""
    if not case.cluster:
        text = "start_empty is set and cluster is not, so the quorum of the other nodes cannot be checked"
        return Problem(EMPTY, text, "Set cluster with name, endpoints and cluster_size")
    view = ClusterView(view.views, max(view.cluster_size, case.size_before, *case.sizes))
    gone = {node.key for node in stopping.find_stopped_nodes(view, _name_stop(case, case.nodes))}
    left = [node for node in view.in_sync if node.key not in gone]
    if view.master and len(left) >= view.quorum_size:
        return _check_source(case, view)
    return Problem(
        EMPTY,
        f"start_empty is set, but without this service {len(left)} of {view.cluster_size} nodes are in sync and "
        f"{view.quorum_size} are needed: acknowledged writes could be lost",
        "",
        remedies=[Remedy("To restore the quorum of the nodes that have data first", Playbook("recover"))],
    )


def report_corrupt_leader(node: str) -> Problem:
    """Return the reason why no empty node may replicate from the leader HOST/NAME."""
    return Problem(
        "leader-corrupt",
        f"the leader {node} has a corrupt chunk, and replication would copy it with a valid checksum",
        "",
        remedies=[
            Remedy("To replicate from another node, first", Playbook("move_leader")),
            Remedy("Or repair the leader", Playbook("repair", limit=[node.partition("/")[0]])),
        ],
    )


def check_surplus(
    cluster: ClusterView,
    own: t.AbstractSet[Endpoint],
    cluster_size: int,
    *,
    before: int = 0,
    sizes: stopping.ByNode | None = None,
    count: int = 1,
) -> Problem | None:
    """Return the problem if a voting node with this ClusterSize must not start next to those that run.

    A leader of 20.6 and later ends such a node, but not before it joins, and what starts it again brings it back: a
    cut of the network at that moment has left two leaders, and 115 to 296 acknowledged events were lost (measured).
    ``before``: the ClusterSize with which it runs until its restart. A node that does not say its own has the same.
    ``count``: how many such nodes start together.
    """
    others = [node for node in cluster.nodes if node.is_alive and stopping.votes(node) and not node.addresses & own]
    theirs = [(sizes or {}).get(node.key, before or cluster_size) for node in others]
    common = count_common_nodes([*theirs, *[cluster_size] * count])
    # A state that is unsafe already has to be left by such restarts.
    if common > 0 or common >= count_common_nodes([*theirs, *([before] if before else [])]):
        return None
    shown = ", ".join(f"{node.name} with {size}" for node, size in zip(others, theirs))
    return Problem(
        "surplus-node",
        f"with ClusterSize {cluster_size}, this node could make two leaders (split brain): {len(others)} other voting "
        f"nodes run ({shown})",
        "If the node was replaced, disable this service, or make it a read-only replica (eventstore_role)",
        remedies=[
            Remedy("If the ClusterSize changes", Playbook("scale")),
            Remedy("If the votes move to a second site, or have moved", Playbook("promote")),
        ],
    )


def check_empty_nodes(empty: t.Sequence[str], has_data: HasData, cluster: str) -> Problem | None:
    """Return the problem with empty nodes that start while the others have no quorum; None for a new cluster."""
    full = [name for name, has in has_data.items() if has]
    unknown = [name for name, has in has_data.items() if has is None]
    if has_data and not full and not unknown:
        return None
    known = [f"{', '.join(full)} {'have' if len(full) > 1 else 'has'} data"] if full else []
    if unknown:
        known.append(f"whether {', '.join(unknown)} {'have' if len(unknown) > 1 else 'has'} data is not known")
    if full:
        hint, first = "Bring back the missing hosts", RECOVER_FIRST
    else:
        hint = "Switch on all planned hosts"
        first = Remedy("To check each of them", Again(without_limit=True))
    at_risk = f"; and those of {', '.join(full)}, if the empty nodes elect one of their own" if full else ""
    give_up = Remedy(
        "To go on without them, type the name of the cluster",
        Again({"new_cluster": cluster}),
        discards=f"any events that only the missing hosts have{at_risk}",
    )
    return Problem(
        EMPTY,
        f"{', '.join(empty)} would start without data while the other nodes have no quorum, and count for a majority. "
        f"Then a node that returns loses its acknowledged writes: {'; '.join(known) or 'no other node is known'}",
        hint,
        remedies=[first, give_up],
    )


def _name_stop(case: StartContext, nodes: t.Iterable[StartingNode]) -> stopping.Stop:
    return stopping.Stop(case.service, tuple(node.place.addresses for node in nodes))


def _name_members(case: StartContext, nodes: t.Iterable[StartingNode]) -> str:
    own = case.cluster.split(node.place for node in nodes)[0] if case.cluster else []
    return ", ".join(member.name for member in own) or case.service
