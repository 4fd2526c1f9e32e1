# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Decides from the state of both clusters which steps a run of playbook migrate takes, or why it must not begin.

Only one cluster may take writes. So the new nodes start only after this run has held and stopped the old ones, and the
old nodes only after it has held and stopped the new ones. If a step of the outage fails, the run looks at all hosts
again, and decides on a rollback, which takes the same steps in the other direction.
"""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    Again,
    Playbook,
    Problem,
    Remedy,
    join_list,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.quorum import quorum
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles.assessment import ACCEPT
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.consumers import warn_of_checkpoints
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Gossip, Node
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import Usage
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import HELD, MIGRATE, Migration

BACK = "migrate_back"
INVALID, HAS_EVENTS, UNFINISHED = "migration-invalid", "migration-has-events", "migration-unfinished"
OLD_EVENTS, OTHER_HOSTS = "migration-old-events", "migration-other-hosts"
UNCHANGED = "Nothing was changed"

PREPARE = ("hold", "clear", "copy", "spread", "index", "try_new", "rehearse")
_CATCH_UP = ("copy_again", "spread_again", "index_again")
_START = ("start", "elect", "conclude", "finish")
_SWITCH = ("stop", "complete", *_START)
_RETURN = ("claim", "hold", "abandon", "resume", "elect_old", "conclude_return", "finish_return")
UNACKNOWLEDGED_BYTES = 16 * 1024 * 1024
_IN_USE = (record.STARTED, record.FINISHED)


class Cluster(t.NamedTuple):
    """One of the two clusters. ``nodes``: those of the hosts that have answered. ``silent``: why the others have not.

    ``problems``: why the services of its hosts cannot be stopped or started. ``voters``: those of the inventory.
    ``startable``: hosts that answer although they are declared lost, and may have data without a hold.
    ``obstacles``: why nodes would not start or not find each other, each with its host as its place.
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
    obstacles: t.Sequence[Problem] = ()
    addresses: t.Sequence[str] = ()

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
        return self.can_spare(())

    def can_spare(self, hosts: t.Container[str]) -> bool:
        """Tell whether it has a majority without these hosts."""
        return sum(node.is_voter and node.host not in hosts for node in self.nodes) >= self.enough

    @property
    def is_stuck(self) -> bool:
        """Whether it has no leader, and no node that a run could start."""
        return not self.gossip.leader and all(node.is_running and not node.hold for node in self.nodes)

    @property
    def can_take_writes(self) -> bool:
        """Whether enough nodes are free to elect a leader."""
        return sum(node.is_voter for node in self.free) >= self.needed


class Wish(t.NamedTuple):
    """What the operator has typed."""

    stop_cluster: str = ""
    is_back: bool = False
    lost: t.Sequence[str] = ()
    accepted: t.Sequence[str] = ()
    is_dry_run: bool = False

    def reverse(self) -> Wish:
        """Return the wish of a rollback, which accepts no loss."""
        return Wish(
            is_back=not self.is_back, lost=self.lost, accepted=[OTHER_HOSTS] if OTHER_HOSTS in self.accepted else []
        )


class Failure(t.NamedTuple):
    """A step has failed on a host. ``is_refusal``: a safety check has ended it, which no run may pass over."""

    step: str
    host: str
    text: str
    is_refusal: bool = False


class Rollback(t.NamedTuple):
    """What a run whose steps have failed knows, and the hosts cannot tell. Its *target* is the cluster that it wanted.

    ``is_allowed``: the target was not in use when the run began. ``was_down``: nor can it have taken a write before.
    ``has_released``: the run has tried to start it. ``stopped_at``: when the outage began; 0 if it has not.
    """

    failures: t.Sequence[Failure]
    is_allowed: bool
    was_down: bool
    has_released: bool
    projections: t.Sequence[str]
    stopped_at: float


class Situation(t.NamedTuple):
    """Both clusters at the beginning of a run, or of its ``rollback``. ``usage``: by the name of each new node."""

    old: Cluster
    new: Cluster
    usage: t.Mapping[str, Usage]
    rollback: Rollback | None = None

    def order(self, wish: Wish) -> tuple[Cluster, Cluster]:
        """Return the cluster that has to stop, and the one that has to start."""
        return (self.new, self.old) if wish.is_back else (self.old, self.new)

    @property
    def records(self) -> list[record.Record]:
        return [usage.record for usage in self.usage.values() if usage.record]

    @property
    def phase(self) -> str:
        """How far the migration has come. If the new hosts have lost their records, the old holds still tell."""
        phase = record.find_phase(self.records)
        if phase == record.ABANDONED and self._has_record_of_use:  # a host has missed the return
            return record.RETURNING
        return record.FINISHED if self.old.held and not phase else phase

    @property
    def _has_record_of_use(self) -> bool:
        return any(each.phase in _IN_USE for each in self.records)

    @property
    def fork(self) -> int:
        """Where the old log ended at the switch; 0 unless the copies are final."""
        return max((each.fork or 0 for each in self.records), default=0)

    @property
    def has_finished(self) -> bool:
        """Whether the switch has finished once, even if a return has begun since."""
        return self.phase == record.FINISHED or any(each.fork and not each.stopped_at for each in self.records)

    @property
    def is_given_up(self) -> bool:
        """Whether a return has been confirmed, and the new cluster has been down since."""
        return self.phase in (record.RETURNING, record.ABANDONED) and not (self.new.free or self._has_record_of_use)

    @property
    def is_copy_outdated(self) -> bool:
        """Whether the old cluster is in use again, and a final copy has no events of its own for which to keep it."""
        is_unused = not self.new.can_take_writes and any(each.events == 0 for each in self.usage.values())
        has_events = any(self.usage[node.name].events != 0 for node in self.new.held)
        return bool(self.fork and self.old.gossip.leader) and is_unused and not has_events

    @property
    def empty(self) -> list[str]:
        """The new hosts that have no log, such as a reinstalled one."""
        return [node.host for node in self.new.nodes if self.usage[node.name].end == 0]

    @property
    def projections(self) -> list[str]:
        """The projections that a switch has stopped."""
        names = {name for each in self.records for name in each.projections}
        return sorted(names.union(self.rollback.projections if self.rollback else ()))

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
    if now.rollback:
        return _decide_rollback(now, wish, now.rollback)
    is_over = now.phase == record.FINISHED and not (now.new.held or wish.is_back or now.old.can_take_writes)
    problems = [*_check_confirmation(now, wish), *_check_holds(now, wish)]
    problems += () if is_over else (*now.old.problems, *now.new.problems)  # the old hosts may have been retired
    if problems:
        return Decision(problems=problems)
    if wish.is_back:
        return _decide_return(now, wish)
    return _decide_after_switch(now, wish) if is_over else _decide_switch(now, wish)


def _decide_switch(now: Situation, wish: Wish) -> Decision:
    is_begun = now.phase not in ("", record.COPYING, record.ABANDONED)
    if is_begun:
        is_blocked = not wish.stop_cluster or now.is_copy_outdated
    else:  # a return can leave a minority held
        is_blocked = bool(now.old.held) and not now.old.gossip.leader
    if is_blocked:
        return Decision(problems=[_report_unfinished(now)])
    if now.phase in _IN_USE or (now.phase == record.RETURNING and now.fork):
        return _decide_start(now, wish)
    if now.phase == record.RETURNING and any(each.fork is not None for each in now.records):  # a node has no copy
        return Decision(problems=[_report_unfinished(now)])
    return _decide_copy(now, wish)


def _decide_copy(now: Situation, wish: Wish) -> Decision:
    """Decide on a preparation, and on a switch after which no new node has run yet."""
    problems = list(_check_reached(now.new, (), may_lose=False))
    if wish.stop_cluster:
        problems += _check_reached(now.old, wish.lost)
    problems = problems or [*_check_members(now.old), *check_unused(now, now.usage)]
    if problems:
        return Decision(problems=problems)
    if (now.old.held or now.phase == record.RETURNING) and not now.old.gossip.leader:  # the outage has begun
        return Decision(("hold", "clear", "announce", *_SWITCH))
    if not now.old.gossip.leader:
        see = Remedy("To see why", Playbook("status", {"eventstore_inventory_group": now.old.group}))
        text = f"the old cluster {now.old.name} has no leader on a host that answers, so its log cannot be compared"
        return Decision(problems=[Problem(INVALID, text, UNCHANGED, remedies=[see])])
    if not wish.stop_cluster:
        return Decision(("greet", *PREPARE), lines=_warn_of_silent(now.old))
    return Decision(("greet", "try_stop", *PREPARE, *_CATCH_UP, "approve", "announce", "pause", *_SWITCH))


def _decide_start(now: Situation, wish: Wish) -> Decision:
    """Decide on the rest of a switch whose copies are final, also if the old cluster has run since."""
    problems = [*_check_can_be_stopped(now, wish), *_check_reached(now.new, wish.lost)]
    if not now.records:
        text = f"the old cluster is held for a switch, but no host of {now.new.name} has a record of it"
        problems.append(Problem(UNFINISHED, text, UNCHANGED, remedies=[_advise_to_return(now)]))
    elif not problems and not now.new.can_spare(now.empty):
        text = f"too few nodes of {now.new.name} have their data to be sure of every event"
        hint = f"{UNCHANGED}. Put the data back, and run the same command again"
        problems.append(Problem(UNFINISHED, text, hint, ", ".join(now.empty), [_advise_to_return(now)]))
    if problems:
        return Decision(problems=problems)
    return Decision(_list_start_steps(now, counts=may_old_have_run(now) or not now.new.gossip.leader))


def may_old_have_run(now: Situation) -> bool:
    """Tell whether the hosts show a sign that the old cluster has run since the switch."""
    return bool(now.rollback) or now.phase == record.RETURNING or now.old.can_take_writes or not now.old.has_majority


def _list_start_steps(now: Situation, *, counts: bool) -> list[str]:
    """List the steps that start final copies. ``counts``: clients may have written to the old cluster since."""
    checks = ["count"] if counts else []
    if _may_begin_outage(now, now.old, now.new):
        checks.append("try_new")
    steps = [*checks, "approve"] if checks else []
    steps += ("claim_new", "stop", "abandon_old") if counts else ("claim_new", "stop")
    return [*steps, *_START, "join"] if now.empty else [*steps, *_START]


def _list_return_steps(now: Situation) -> t.Sequence[str]:
    if _may_begin_outage(now, now.new, now.old):
        return ("read_old", "try_old", "approve", *_RETURN)
    return ("read_old", "approve", *_RETURN) if now.fork and not now.rollback else _RETURN


def _may_begin_outage(now: Situation, stopped: Cluster, started: Cluster) -> bool:
    """Tell whether a stop needs a check of the other cluster. That must prolong no outage, and no split brain."""
    if started.gossip.leader and not started.held:
        return False
    has_quorum = sum(node.is_running for node in stopped.nodes) >= stopped.needed
    return bool(stopped.gossip.leader) or (has_quorum and not now.rollback)


def _decide_after_switch(now: Situation, wish: Wish) -> Decision:
    """Replace nothing. An old host that was lost during the switch is stopped when it has returned."""
    if not now.records:
        return _decide_start(now, wish)
    lines = [f"The migration from {now.old.name} to {now.new.name} has finished, and nothing is copied again."]
    if not now.new.gossip.leader:  # as after a rollback that has failed too
        if wish.stop_cluster and now.old.held and not (now.old.problems or now.new.problems):
            return _decide_start(now, wish)
        lines.append(f"But {now.new.name} has no leader. To start it: {Playbook('start')}")
    free = [node.name for node in now.old.free]
    if free and not wish.stop_cluster:
        text = f"the switch has finished, but nothing keeps these old nodes down: {', '.join(free)}"
        return Decision(problems=[Problem(UNFINISHED, text, UNCHANGED, remedies=[Remedy("To stop them", now.switch)])])
    # A stop also adds the name of the new cluster to the holds of release 2.10.0.
    is_unnamed = any(node.migration and not node.migration.new for node in now.old.held)
    if free and now.new.can_spare(now.empty):  # they may be the rest of a cluster that has taken writes
        return Decision(("stop", "count"), lines=lines)
    stops = wish.stop_cluster and (free or (is_unnamed and not now.old.problems))
    return Decision(("stop",) if stops else (), lines=lines)


def _decide_return(now: Situation, wish: Wish) -> Decision:
    if not now.phase and now.new.held and any(check_unused(now, now.usage)):
        return Decision(("claim_new", "release"))
    has_returned = now.phase == record.ABANDONED and now.is_given_up
    if (now.phase in ("", record.COPYING) or has_returned) and not now.old.held:
        lines = [f"The old cluster {now.old.name} is not held by a switch, so nothing has to be undone."]
        if not now.old.gossip.leader:
            start = Playbook("start", {"eventstore_inventory_group": now.old.group})
            lines.append(f"But it has no leader. To start it: {start}")
        return Decision(lines=lines)
    problems = [*_check_reached(now.old, wish.lost), *_check_can_be_stopped(now, wish)]
    if not problems and not now.is_given_up:
        problems += check_abandoned(now, now.usage, wish, is_held=bool(now.new.held))
    if problems:
        return Decision(problems=problems)
    return Decision(_list_return_steps(now), lines=warn_of_consumers(now, now.usage) if wish.is_dry_run else ())


def warn_of_consumers(now: Situation, usage: t.Mapping[str, Usage]) -> list[str]:
    """Return the warning of a return, unless no new node was ever elected, which would have made its log longer."""
    has_grown = now.fork and any(each.end is None or each.end > now.fork for each in usage.values())
    is_unknown = not (now.records and now.new.has_majority) and not has_stayed_down(now, now.new)
    return [f"{warn_of_checkpoints(now.new.name, now.fork)}."] if has_grown or is_unknown else []


def may_roll_back(now: Situation, wish: Wish) -> bool:
    """Tell whether a run that began in this situation may give up its target when a step fails."""
    if wish.is_back:
        return bool(now.fork) and now.phase != record.ABANDONED and not now.old.gossip.leader
    if now.phase in _IN_USE or now.phase == record.RETURNING:
        is_in_use = now.new.gossip.leader or (now.has_finished and not now.old.gossip.leader)
        return not is_in_use
    return True


def has_stayed_down(now: Situation, cluster: Cluster) -> bool:
    """Tell whether the target of a failed run cannot have taken a write, so that its logs need not be read."""
    if not now.rollback or not now.rollback.was_down:
        return False
    unknown = cluster.voters - sum(node.is_voter for node in cluster.nodes) if now.rollback.has_released else 0
    return sum(node.is_voter for node in cluster.free) + unknown < cluster.needed


def _decide_rollback(now: Situation, wish: Wish, rollback: Rollback) -> Decision:
    """Undo a failed run if that provably loses no event. Otherwise, return no steps, and the reason in ``lines``."""
    stopped, started = now.order(wish)
    is_down = has_stayed_down(now, stopped)
    if not rollback.is_allowed:
        return Decision()
    if any(_check_holds(now, wish)) or any(failure.is_refusal for failure in rollback.failures):
        reason = "another run has taken over the nodes"
    elif not started.can_spare(() if wish.is_back else now.empty):
        reason = f"too few nodes of {started.name} can be started"
    elif not is_down and any(_check_reached(stopped, wish.lost)):
        reason = f"{', '.join(stopped.silent)} may run, and may have events that {started.name} does not have"
    elif wish.is_back and not is_down and (count := count_new_events(now.usage)) != 0:
        reason = describe_new_events(now, count)
    else:
        return Decision(_list_return_steps(now) if wish.is_back else _list_start_steps(now, counts=not is_down))
    return Decision(lines=[f"It was not rolled back, because {reason}."])


def _check_can_be_stopped(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    """Refuse to leave a cluster unless enough of its nodes can be held, or the others are given up for good.

    Once the copies are final, a lost majority is a reason to use the other cluster. But nothing can keep such hosts
    down, so they must neither run nor be able to start, and the operator must confirm the loss of their events.
    """
    (stopped, started), new = now.order(wish), now.new
    if stopped.has_majority or not stopped.silent:
        yield from _check_reached(stopped, wish.lost)
    elif undeclared := [host for host in stopped.silent if host not in wish.lost]:
        text = f"this step needs a majority of the nodes of {stopped.name}: {_list_silent(stopped)}"
        again = Again({"lost": ",".join([*wish.lost, *undeclared])})
        remedy = Remedy("Or switch them off for good, and then", again, discards="the events that only they have")
        yield Problem("machine-unreachable", text, f"{UNCHANGED}. Bring them back", remedies=[remedy])
    elif stopped.gossip.leader or stopped.gossip.followers:  # their nodes still run
        text = f"too few hosts of {stopped.name} answer to keep it from taking writes: {_list_silent(stopped)}"
        yield Problem("machine-unreachable", text, f"{UNCHANGED}. Bring one of them back, or switch them off for good")
    elif stopped.startable:
        text = f"these hosts may have data without a hold, so they could start beside {started.name}"
        hint = f"{UNCHANGED}. Switch them off for good, and run the same command again"
        site = Playbook("site", {"eventstore_inventory_group": stopped.group}, stopped.startable)
        remedies = [] if started.free else [Remedy("Or deploy them again, to keep their events", site, Again())]
        yield Problem("machine-unreachable", text, hint, ", ".join(stopped.startable), remedies)
    elif wish.is_back and wish.stop_cluster != new.name:  # for the old cluster, check_old_abandoned asks
        text = f"a majority of {new.name} is lost, so its events cannot be counted, and it cannot be kept down"
        remedies = [Remedy("If these hosts never return", Again({"stop_cluster": new.name}), discards="their events")]
        if count := count_new_events(now.usage):
            text += f". According to the other hosts, {describe_new_events(now, count)}"
            remedies.append(advise_to_export(now, now.usage))
        yield Problem(HAS_EVENTS, text, f"{UNCHANGED}. {warn_of_checkpoints(new.name, now.fork)}", remedies=remedies)


def _check_confirmation(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    """Refuse a wrong name. That of the new cluster gives up its events, so it is offered only with their count."""
    stopped = now.order(wish)[0]
    if wish.stop_cluster not in ("", stopped.name):
        text = f"stop_cluster is {wish.stop_cluster}, but the cluster that this run would stop is {stopped.name}"
        switch = Remedy("To switch", Again({"stop_cluster": stopped.name}))
        back = Remedy("To count its events, and go back if it has none", Again(without="stop_cluster"))
        yield Problem(INVALID, text, UNCHANGED, remedies=[back if wish.is_back else switch])


def _check_holds(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    ours = Migration(now.new.group, now.old.name, now.new.name)
    hint = f"{UNCHANGED}. Use the inventory of that cluster, which may be taking writes"
    for cluster in (now.old, now.new):
        see = Remedy("To see how to finish it", Playbook("status", {"eventstore_inventory_group": cluster.group}))
        for node in cluster.nodes:
            held = node.migration
            if node.hold not in ("", MIGRATE):
                yield Problem(HELD, f"it is held by playbook {node.hold}", UNCHANGED, node.name, [see])
            elif held and held.group != ours.group:
                yield report_other_migration(node.name, held.group)
            elif held and held.is_other_than(ours):
                yield Problem(HELD, f"it is held by a migration to {held.new}", hint, node.name)
            elif held and cluster is now.old and OTHER_HOSTS not in wish.accepted and _is_for_other_hosts(now, held):
                text = f"it is held by a migration to {', '.join(held.addresses) or 'another cluster'}"
                # Not a command to paste, because with the wrong inventory it starts a second cluster.
                moved = f"Only if that cluster has moved to these hosts, add {OTHER_HOSTS} to {ACCEPT}"
                yield Problem(OTHER_HOSTS, text, f"{hint}. {moved}", node.name)


def _is_for_other_hosts(now: Situation, held: Migration) -> bool:
    """Tell whether an old node is held for a cluster that only has the same names, as a trial cluster can."""
    if held.addresses:
        theirs = {address.rpartition(":")[0] for address in held.addresses}
        return theirs.isdisjoint(address.rpartition(":")[0] for address in now.new.addresses)
    is_stopped = sum(node.is_voter for node in now.old.held) >= now.old.needed
    return is_stopped and now.phase in (record.COPYING, record.ABANDONED)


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
    variables = {"since": str(now.fork), "export": f"{now.new.name}-events.jsonl"}
    return Remedy("To export them", Playbook("inspect", variables, [name.rpartition("/")[0]]))


def describe_new_events(now: Situation, count: int | None) -> str:
    return describe_events(count, now.new, now.old)


def describe_events(count: int | None, cluster: Cluster, other: Cluster) -> str:
    amount = "an unknown number of events" if count is None else f"{count:,} event{'' if count == 1 else 's'}"
    verb = "may have" if count is None else "have"
    return f"clients {verb} written {amount} to {cluster.name}, which {other.name} does not have"


def check_abandoned(now: Situation, usage: t.Mapping[str, Usage], wish: Wish, *, is_held: bool) -> t.Iterator[Problem]:
    """Refuse to leave events behind on the new cluster, unless the operator has typed its name."""
    count = count_new_events(usage)
    if count != 0 and wish.stop_cluster != now.new.name:
        again = Again({"stop_cluster": now.new.name})
        remedies = [
            advise_to_export(now, usage),
            Remedy("To go back", again, discards="these events, until you replay them"),
        ]
        if is_held:
            remedies.append(Remedy(f"If {now.new.name} is down, to start it again", now.switch))
        hint = f"No data were changed. {warn_of_checkpoints(now.new.name, now.fork)}"
        yield Problem(HAS_EVENTS, describe_new_events(now, count), hint, remedies=remedies)


def count_old_events(now: Situation, counts: t.Mapping[str, int | None]) -> int | None:
    """Return how many events clients have written to the old cluster since the switch; None if too few nodes tell."""
    known = [count for count in counts.values() if count is not None]
    return max(known) if any(known) or len(known) >= now.old.enough else None


def check_old_abandoned(now: Situation, counts: t.Mapping[str, int | None], wish: Wish) -> t.Iterator[Problem]:
    """Refuse to leave events behind on an old cluster that has run since the switch, unless that is accepted."""
    count = count_old_events(now, counts)
    if count == 0 or OLD_EVENTS in wish.accepted:
        return
    again = Again({ACCEPT: join_list([*wish.accepted, OLD_EVENTS])})
    keep = Remedy(f"To keep {now.new.name}", again, discards="these events, until you replay them")
    remedies = [_advise_to_return(now), keep]
    fullest = max(now.old.nodes, key=lambda node: counts[node.name] or 0, default=None)
    if fullest and fullest.db.startswith("/"):  # playbook inspect does not run on Windows
        export = {"since": str(now.fork), "export": f"{now.old.name}-events.jsonl"}
        inspect = Playbook("inspect", {"eventstore_inventory_group": now.old.group, **export}, [fullest.host])
        remedies.insert(0, Remedy("To export them", inspect))
    yield Problem(OLD_EVENTS, describe_events(count, now.old, now.new), "No data were changed", remedies=remedies)


def find_certain_end(now: Situation, ends: t.Sequence[int]) -> int:
    """Return how far the old log reaches even if the nodes that are furthest behind elect the leader."""
    return max(sorted(ends)[: now.old.enough], default=now.fork)


def check_old_logs(now: Situation, ends: t.Sequence[int], wish: Wish) -> t.Iterator[Problem]:
    """Refuse to return to logs that are shorter than at the switch, as those of an earlier snapshot are."""
    is_whole = len(ends) >= now.old.voters
    # The longest log, which was copied, may be out of reach now. It can end with writes that were not acknowledged.
    allowed = 0 if is_whole else UNACKNOWLEDGED_BYTES
    end = find_certain_end(now, ends)
    is_short = max(ends, default=end) + allowed < now.fork or end + UNACKNOWLEDGED_BYTES < now.fork
    if is_short and HAS_EVENTS not in wish.accepted:
        text = f"the log of {now.old.name} ends at position {end}, but it reached {now.fork} at the switch"
        again = Again({ACCEPT: join_list([*wish.accepted, HAS_EVENTS])}, without="stop_cluster")
        remedy = Remedy(f"Or back up {now.new.name}, and go back", again, discards="the events in between")
        yield Problem(HAS_EVENTS, text, f"{UNCHANGED}. Put back the data of that time", remedies=[remedy])


def check_startable(now: Situation, wish: Wish, tried: t.Sequence[Problem]) -> t.Iterator[Problem]:
    """Refuse to stop one cluster unless the other can take its place. ``tried``: what a dry run of its start found."""
    stopped, started = now.order(wish)
    spared = wish.lost if started.can_spare(wish.lost) else ()
    obstacles = [problem for problem in (*tried, *started.obstacles) if problem.where not in spared]
    if obstacles:
        lost = list(dict.fromkeys([*wish.lost, *(problem.where for problem in obstacles)]))
        without = Remedy("To go on without these hosts", Again({"lost": ",".join(lost)}))
        text = f"{started.name} could not start, so {stopped.name} was not stopped"
        hint = "Fix the following, and run the same command again"
        yield Problem(INVALID, text, hint, remedies=[without] if started.can_spare(lost) else [])
        yield from obstacles
    elif now.phase in (*_IN_USE, record.RETURNING) and stopped.gossip.leader and started.is_stuck:
        see = Remedy("To see why", Playbook("status", {"eventstore_inventory_group": started.group}))
        yield Problem(INVALID, f"the nodes of {started.name} run, and have no leader", UNCHANGED, remedies=[see])


def _advise_to_return(now: Situation) -> Remedy:
    return Remedy(f"To return to {now.old.name}", Playbook(MIGRATE, {BACK: "true"}))


def _report_unfinished(now: Situation) -> Problem:
    text, remedies = f"the return to {now.old.name} has not finished", [_advise_to_return(now)]
    if now.is_copy_outdated:
        remedies.append(Remedy(f"After that, to switch to {now.new.name}", now.switch))
    elif now.phase in _IN_USE and now.old.can_take_writes:
        text = (
            f"{now.new.name} has the record of a switch, but {now.old.name} can take writes, and may have later events"
        )
        remedies.insert(0, Remedy(f"To count them, and hold {now.old.name} again", now.switch))
    elif now.phase in (record.SWITCHING, *_IN_USE):
        text = f"the switch to {now.new.name} has not finished"
        remedies.insert(0, Remedy("To finish it", now.switch))
    else:
        order = "Or" if now.phase == record.RETURNING and now.fork else "After that"
        remedies.append(Remedy(f"{order}, to switch to {now.new.name}", now.switch))
    return Problem(UNFINISHED, text, UNCHANGED, remedies=remedies)
