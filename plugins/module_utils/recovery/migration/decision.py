# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Decides from the state of both clusters which steps a run of playbook migrate takes, or why it must not begin.

Only one cluster may take writes. So the new nodes start only after this run has held and stopped the old ones, and the
old nodes only after it has held and stopped the new ones.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Again, Playbook, Problem, Remedy
from ansible_collections.eventstore.cluster.plugins.module_utils.common.quorum import quorum
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Gossip, Node
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import Usage
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import HELD, MIGRATE

BACK = "migrate_back"
INVALID, HAS_EVENTS, UNFINISHED = "migration-invalid", "migration-has-events", "migration-unfinished"
UNCHANGED = "Nothing was changed"

PREPARE = ("hold", "clear", "copy", "spread", "index", "rehearse")
_CATCH_UP = ("copy_again", "spread_again", "index_again")
_SWITCH = ("stop", "complete", "start", "conclude", "finish")
_RETURN = ("claim", "hold", "abandon", "resume", "conclude_return", "finish_return")


class Cluster(t.NamedTuple):
    """One of the two clusters. ``nodes``: those of the hosts that have answered. ``silent``: why the others have not.

    ``problems``: why the services of its hosts cannot be stopped or started. ``voters``: those of the inventory.
    ``startable``: hosts that answer although they are declared lost, and may have data without a hold.
    """

    name: str
    group: str
    version: str
    nodes: t.Sequence[Node]
    silent: t.Mapping[str, str] = {}
    gossip: Gossip = Gossip()
    problems: t.Sequence[Problem] = ()
    voters: int = 0
    startable: t.Sequence[str] = ()

    @property
    def hosts(self) -> list[str]:
        return list(dict.fromkeys(node.host for node in self.nodes))

    @property
    def held(self) -> list[Node]:
        return [node for node in self.nodes if node.hold == MIGRATE]

    @property
    def free(self) -> list[Node]:
        """The nodes that run, or that a reboot would start."""
        return [node for node in self.nodes if node.is_running or node.hold != MIGRATE]

    @property
    def needed(self) -> int:
        """The number of voters that can elect a leader and acknowledge a write."""
        return quorum(max((node.size for node in self.nodes), default=1))

    @property
    def enough(self) -> int:
        """The number of voters that have every acknowledged event among them. Each spare node adds one."""
        return max(self.needed, self.voters - self.needed + 1)

    @property
    def has_majority(self) -> bool:
        """Whether the voters that answer can elect a leader, and the others cannot, as they can with spare nodes."""
        return sum(node.is_voter for node in self.nodes) >= self.enough


class Wish(t.NamedTuple):
    """What the operator has typed."""

    stop_cluster: str = ""
    is_back: bool = False
    lost: t.Sequence[str] = ()
    accepted: t.Sequence[str] = ()
    is_dry_run: bool = False


class Situation(t.NamedTuple):
    """Both clusters at the beginning of a run. ``usage``: by the name of each new node."""

    old: Cluster
    new: Cluster
    usage: t.Mapping[str, Usage]

    @property
    def records(self) -> list[record.Record]:
        return [usage.record for usage in self.usage.values() if usage.record]

    @property
    def phase(self) -> str:
        """How far the migration has come. If the new hosts have lost their records, the old holds still tell."""
        phase = record.find_phase(self.records)
        return record.FINISHED if self.old.held and not phase else phase

    @property
    def is_given_up(self) -> bool:
        """Whether a return has been confirmed, and the new cluster has been down since."""
        return self.phase in (record.RETURNING, record.ABANDONED) and not self.new.free

    @property
    def projections(self) -> list[str]:
        """The projections that a switch has stopped."""
        return sorted({name for each in self.records for name in each.projections})

    @property
    def switch(self) -> Playbook:
        return Playbook(MIGRATE, {"stop_cluster": self.old.name})


class Decision(t.NamedTuple):
    """The ``steps`` of a run, or its ``problems``. ``lines``: for the operator."""

    steps: t.Sequence[str] = ()
    problems: t.Sequence[Problem] = ()
    lines: t.Sequence[str] = ()


def decide(now: Situation, wish: Wish) -> Decision:
    """Return the steps that do what the operator has asked for, from wherever an earlier run has ended."""
    is_over = now.phase == record.FINISHED and not (now.new.held or wish.is_back)
    problems = [*_check_confirmation(now, wish), *_check_holds(now)]
    problems += () if is_over else (*now.old.problems, *now.new.problems)  # the old hosts may have been retired
    if problems:
        return Decision(problems=problems)
    if wish.is_back:
        return _decide_return(now, wish)
    if now.phase in (record.STARTED, record.FINISHED) and sum(node.is_voter for node in now.old.free) >= now.old.needed:
        text = (
            f"{now.new.name} has the record of a switch, but {now.old.name} can take writes, and may have later events"
        )
        return Decision(problems=[Problem(UNFINISHED, text, UNCHANGED, remedies=[_advise_to_return(now)])])
    if is_over:
        return _decide_after_switch(now, wish)
    is_begun = now.phase not in ("", record.COPYING, record.ABANDONED)
    if now.phase == record.RETURNING or (is_begun and not wish.stop_cluster) or (now.old.held and not is_begun):
        return Decision(problems=[_report_unfinished(now)])
    if now.phase in (record.STARTED, record.FINISHED):
        return _decide_start(now, wish)
    return _decide_copy(now, wish)


def _decide_copy(now: Situation, wish: Wish) -> Decision:
    """Decide on a preparation, and on a switch after which no new node has run yet."""
    problems = list(_check_reached(now.new, (), may_lose=False))
    if wish.stop_cluster:
        problems += _check_reached(now.old, wish.lost)
    problems = problems or [*_check_members(now.old), *check_unused(now, now.usage)]
    if problems:
        return Decision(problems=problems)
    if now.old.held and not now.old.gossip.leader:  # the outage has begun
        return Decision(("hold", "clear", "announce", *_SWITCH))
    if not now.old.gossip.leader:
        see = Remedy("To see why", Playbook("status", {"eventstore_inventory_group": now.old.group}))
        text = f"the old cluster {now.old.name} has no leader on a host that answers, so its log cannot be compared"
        return Decision(problems=[Problem(INVALID, text, UNCHANGED, remedies=[see])])
    if not wish.stop_cluster:
        return Decision(("greet", *PREPARE), lines=_warn_of_silent(now.old))
    return Decision(("greet", "try_stop", *PREPARE, *_CATCH_UP, "announce", "pause", *_SWITCH))


def _decide_start(now: Situation, wish: Wish) -> Decision:
    """Decide on the rest of a switch whose copies are final."""
    problems = [*_check_reached(now.old, wish.lost), *_check_reached(now.new, wish.lost)]
    if not now.records:
        text = f"the old cluster is held for a switch, but no host of {now.new.name} has a record of it"
        problems.append(Problem(UNFINISHED, text, UNCHANGED, remedies=[_advise_to_return(now)]))
    return Decision(problems=problems) if problems else Decision(("claim_new", "stop", "start", "conclude", "finish"))


def _decide_after_switch(now: Situation, wish: Wish) -> Decision:
    """Replace nothing. An old host that was lost during the switch is stopped when it has returned."""
    if not now.records:
        return _decide_start(now, wish)
    lines = [f"The migration from {now.old.name} to {now.new.name} has finished, and nothing is copied again."]
    free = [node.name for node in now.old.free]
    if free and not wish.stop_cluster:
        text = f"the switch has finished, but nothing keeps these old nodes down: {', '.join(free)}"
        return Decision(problems=[Problem(UNFINISHED, text, UNCHANGED, remedies=[Remedy("To stop them", now.switch)])])
    return Decision(("stop",) if free else (), lines=lines)


def _decide_return(now: Situation, wish: Wish) -> Decision:
    if not now.phase and now.new.held and any(check_unused(now, now.usage)):
        return Decision(("claim_new", "release"))
    has_returned = now.phase == record.ABANDONED and now.is_given_up
    if (now.phase in ("", record.COPYING) or has_returned) and not now.old.held:
        return Decision(lines=[f"The old cluster {now.old.name} is not held by a switch, so nothing has to be undone."])
    problems = [*_check_reached(now.old, wish.lost), *_check_new_can_be_stopped(now, wish)]
    if not problems and not now.is_given_up:
        problems += check_abandoned(now, now.usage, wish)
    return Decision(problems=problems) if problems else Decision(_RETURN)


def _check_new_can_be_stopped(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    """A majority of the new hosts may be lost too, as that is a reason to go back, unless their nodes still answer."""
    new = now.new
    if set(new.silent) - set(wish.lost) or new.has_majority:
        yield from _check_reached(new, wish.lost)
    elif new.gossip.leader or new.gossip.followers:
        text = f"too few hosts of {new.name} answer to keep it from taking writes: {_list_silent(new)}"
        yield Problem("machine-unreachable", text, f"{UNCHANGED}. Bring one of them back, or switch them off for good")
    elif new.startable:
        text = f"these hosts may have data without a hold, so they could start beside {now.old.name}"
        hint = f"{UNCHANGED}. Switch them off for good, and run the same command again"
        site = Playbook("site", limit=new.startable)
        remedies = [] if now.old.free else [Remedy("Or deploy them again, to keep their events", site, Again())]
        yield Problem("machine-unreachable", text, hint, ", ".join(new.startable), remedies)
    elif wish.stop_cluster != new.name:
        text = f"a majority of {new.name} is lost, so its events cannot be counted, and it cannot be kept down"
        again = Remedy("If these hosts never return", Again({"stop_cluster": new.name}), discards="their events")
        yield Problem(HAS_EVENTS, text, UNCHANGED, remedies=[again])


def _check_confirmation(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    stopped, purpose = (now.new, "To go back") if wish.is_back else (now.old, "To switch")
    if wish.stop_cluster not in ("", stopped.name):
        text = f"stop_cluster is {wish.stop_cluster}, but the cluster that this run would stop is {stopped.name}"
        yield Problem(INVALID, text, UNCHANGED, remedies=[Remedy(purpose, Again({"stop_cluster": stopped.name}))])


def _check_holds(now: Situation) -> t.Iterator[Problem]:
    for cluster in (now.old, now.new):
        see = Remedy("To see how to finish it", Playbook("status", {"eventstore_inventory_group": cluster.group}))
        for node in cluster.nodes:
            if node.hold not in ("", MIGRATE):
                yield Problem(HELD, f"it is held by playbook {node.hold}", UNCHANGED, node.name, [see])
            elif node.hold and node.group != now.new.group:
                yield report_other_migration(node.name, node.group)


def report_other_migration(node: str, group: str) -> Problem:
    hint = f"{UNCHANGED}. Run the playbook with that group, which may be taking writes"
    return Problem(HELD, f"it is held by a migration to the group {group}", hint, node)


def _check_reached(cluster: Cluster, lost: t.Sequence[str], *, may_lose: bool = True) -> t.Iterator[Problem]:
    """Refuse silent hosts, unless they are declared lost, and too few to elect a leader of their own."""
    silent = [host for host in cluster.silent if host not in lost]
    if not cluster.has_majority or (silent and not may_lose):
        reasons = _list_silent(cluster) or f"its nodes have a ClusterSize that needs {cluster.needed} in the inventory"
        has_spares = cluster.nodes and cluster.enough > cluster.needed
        some = f"{cluster.enough} nodes" if has_spares else "a majority of the nodes"
        needed = some if may_lose else "all hosts"
        text = f"this step needs {needed} of {cluster.name}: {reasons}"
        yield Problem("machine-unreachable", text, f"{UNCHANGED}. Bring them back, and run the playbook again")
    elif silent:
        text = f"{', '.join(silent)} of {cluster.name} cannot be reached: {_list_silent(cluster)}"
        again = Remedy("If they never return", Again({"lost": ",".join([*lost, *silent])}))
        hint = f"{UNCHANGED}. Switch the hosts on, and run the playbook again"
        yield Problem("machine-unreachable", text, hint, remedies=[again])


def _list_silent(cluster: Cluster) -> str:
    return "; ".join(f"{host}: {reason}" for host, reason in cluster.silent.items())


def _warn_of_silent(cluster: Cluster) -> list[str]:
    if not cluster.silent:
        return []
    return [f"The switch needs all old hosts, or the option lost. These do not answer: {_list_silent(cluster)}"]


def _check_members(old: Cluster) -> t.Iterator[Problem]:
    if old.gossip.strangers:
        text = f"{old.name} has nodes that are not in the group {old.group}: {', '.join(old.gossip.strangers)}"
        yield Problem(INVALID, text, f"{UNCHANGED}. Add their hosts to the group, so that the switch can stop them")


def check_unused(now: Situation, usage: t.Mapping[str, Usage]) -> t.Iterator[Problem]:
    """Refuse to copy over a node that clients have written to."""
    used = [name for name, each in usage.items() if each.events != 0]
    if not used:
        return
    remove = Playbook("remove", {"stop_cluster": now.new.name, "database_remove_data": now.new.name})
    remedies = [
        Remedy("To see them", Playbook("inspect")),
        Remedy("To begin with an empty cluster", remove, Playbook("site"), discards=f"all data of {now.new.name}"),
    ]
    if now.new.held and not now.phase:
        remedies.insert(0, Remedy("To start it again", Playbook(MIGRATE, {BACK: "true"})))
    text = f"the new cluster {now.new.name} has events of clients, or a log that is encrypted or too long to tell"
    yield Problem(HAS_EVENTS, text, "No data were changed", ", ".join(used), remedies)


def count_new_events(usage: t.Mapping[str, Usage]) -> int | None:
    """Return how many events clients have written to the new cluster; None if no node can tell."""
    counts = [each.events for each in usage.values()]
    known = max((count for count in counts if count is not None), default=0)
    return None if None in counts and not known else known


def advise_to_export(now: Situation, usage: t.Mapping[str, Usage]) -> Remedy:
    """Return the command that exports the new events from the node that has the most."""
    name = max(usage, key=lambda name: usage[name].events or 0)
    fork = max((each.fork or 0 for each in now.records), default=0)
    variables = {"since": str(fork), "export": f"{now.new.name}-events.jsonl"}
    return Remedy("To export them", Playbook("inspect", variables, [name.rpartition("/")[0]]))


def describe_new_events(now: Situation, count: int | None) -> str:
    amount = "an unknown number of events" if count is None else f"{count:,} event{'' if count == 1 else 's'}"
    return f"clients have written {amount} to {now.new.name}, which {now.old.name} does not have"


def check_abandoned(now: Situation, usage: t.Mapping[str, Usage], wish: Wish) -> t.Iterator[Problem]:
    """Refuse to leave events behind on the new cluster, unless the operator has typed its name."""
    count = count_new_events(usage)
    if count != 0 and wish.stop_cluster != now.new.name:
        again = Again({"stop_cluster": now.new.name})
        remedies = [
            advise_to_export(now, usage),
            Remedy("To go back", again, discards="these events, until you replay them"),
        ]
        yield Problem(HAS_EVENTS, describe_new_events(now, count), "No data were changed", remedies=remedies)


def _advise_to_return(now: Situation) -> Remedy:
    return Remedy(f"To return to {now.old.name}", Playbook(MIGRATE, {BACK: "true"}))


def _report_unfinished(now: Situation) -> Problem:
    if now.phase in (record.RETURNING, record.COPYING, record.ABANDONED):
        text = f"the return to {now.old.name} has not finished"
        return Problem(UNFINISHED, text, UNCHANGED, remedies=[_advise_to_return(now)])
    remedies = [Remedy("To finish it", now.switch), _advise_to_return(now)]
    return Problem(UNFINISHED, f"the switch to {now.new.name} has not finished", UNCHANGED, remedies=remedies)
