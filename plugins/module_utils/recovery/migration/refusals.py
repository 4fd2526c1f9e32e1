# SPDX-License-Identifier: GPL-3.0-or-later
"""The reasons for which playbook migrate refuses to begin, or to stop a cluster, each with its advice."""

from __future__ import annotations

import typing as t

from ...common.errors import Again, Playbook, Problem, Remedy, format_problem_lines, join_list
from ...deploy.upgrade.obstacles.assessment import ACCEPT
from ...service.starting.holds import HELD, MIGRATE, Migration
from . import record
from .consumers import warn_of_checkpoints
from .receiver import Usage
from .situation import (
    BACK,
    HAS_EVENTS,
    IN_USE,
    INVALID,
    OLD_EVENTS,
    OTHER_HOSTS,
    UNCHANGED,
    UNFINISHED,
    Cluster,
    Situation,
    Wish,
)


def check_can_be_stopped(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    """Refuse to leave a cluster unless enough of its nodes can be held, or the others are given up for good.

    Once the copies are final, a lost majority is a reason to use the other cluster. But nothing can keep such hosts
    down, so they must neither run nor be able to start, and the operator must confirm the loss of their events.
    """
    (stopped, started), new = now.order(wish), now.new
    if stopped.has_majority or not stopped.silent:
        yield from check_reached(stopped, wish.lost)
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


def check_confirmation(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    """Refuse a wrong name. That of the new cluster gives up its events, so it is offered only with their count."""
    stopped = now.order(wish)[0]
    if wish.stop_cluster not in ("", stopped.name):
        text = f"stop_cluster is {wish.stop_cluster}, but the cluster that this run would stop is {stopped.name}"
        switch = Remedy("To switch", Again({"stop_cluster": stopped.name}))
        back = Remedy("To count its events, and go back if it has none", Again(without="stop_cluster"))
        yield Problem(INVALID, text, UNCHANGED, remedies=[back if wish.is_back else switch])


def check_holds(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    ours = Migration(now.new.group, now.old.name, now.new.name)
    hint = f"{UNCHANGED}. Use the inventory of that cluster, which may be taking writes"
    for cluster in (now.old, now.new):
        see = Remedy("To see how to finish it", Playbook("status", {"eventstore_inventory_group": cluster.group}))
        for node in cluster.nodes:
            held = node.migration
            if node.hold and not held:
                yield Problem(HELD, f"it is held for {node.hold}", UNCHANGED, node.name, [see])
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


def check_reached(cluster: Cluster, lost: t.Sequence[str], *, may_lose: bool = True) -> t.Iterator[Problem]:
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


def warn_of_silent(cluster: Cluster) -> list[str]:
    if not cluster.silent:
        return []
    return [f"The switch needs all old hosts, or the option lost. These do not answer: {_list_silent(cluster)}"]


def check_members(old: Cluster) -> t.Iterator[Problem]:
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
    if count is None:
        verb, amount = "may have", "an unknown number of events"
    else:
        verb, amount = "have", "1 event" if count == 1 else f"{count:,} events"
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
    remedies = [advise_to_return(now), keep]
    fullest = max(now.old.nodes, key=lambda node: counts[node.name] or 0, default=None)
    if fullest and fullest.db.startswith("/"):  # playbook inspect does not run on Windows
        export = {"since": str(now.fork), "export": f"{now.old.name}-events.jsonl"}
        inspect = Playbook("inspect", {"eventstore_inventory_group": now.old.group, **export}, [fullest.host])
        remedies.insert(0, Remedy("To export them", inspect))
    yield Problem(OLD_EVENTS, describe_events(count, now.old, now.new), "No data were changed", remedies=remedies)


def check_old_logs(now: Situation, end: int | None, wish: Wish) -> t.Iterator[Problem]:
    """Refuse to return to logs that may lack acknowledged events. ``end``: how far they are certain to reach."""
    needed = now.fork if now.acknowledged is None else now.acknowledged
    if HAS_EVENTS in wish.accepted or (end is not None and end >= needed):
        return
    if end is None:
        text = f"the logs of {now.old.name} differ from the copy on {now.new.name}, or cannot be compared with it"
    else:
        text = f"the log of {now.old.name} is complete only up to position {end}, but it reached {needed} at the switch"
    hint = f"{UNCHANGED}. If old hosts were reset to a snapshot, put back the data that they had at the switch"
    if end is not None and now.acknowledged is None:
        hint += ". Otherwise the rest was never acknowledged, which the release that made the switch did not record"
    again = Again({ACCEPT: join_list([*wish.accepted, HAS_EVENTS])}, without="stop_cluster")
    remedy = Remedy(f"Or back up {now.new.name}, and go back", again, discards="the events that the old logs lack")
    yield Problem(HAS_EVENTS, text, hint, remedies=[remedy])


def check_recorded(now: Situation, wish: Wish) -> t.Iterator[Problem]:
    """Refuse to return if no new host tells where the old log ended at the switch."""
    if now.records or HAS_EVENTS in wish.accepted:
        return
    text = f"no host of {now.new.name} has the record of the switch, so the logs of {now.old.name} cannot be checked"
    hint = f"{UNCHANGED}. If old hosts were reset to a snapshot, put back the data that they had at the switch"
    again = Again({ACCEPT: join_list([*wish.accepted, HAS_EVENTS])})
    remedy = Remedy("To go back to the logs as they are", again, discards="any events that the old logs lack")
    yield Problem(HAS_EVENTS, text, hint, remedies=[remedy])


def warn_of_way_back(now: Situation) -> list[str]:
    """Return a warning if old nodes that run now would not start or not find each other after a stop."""
    old = now.old
    if not old.obstacles:
        return []
    if old.can_spare([problem.where for problem in old.obstacles]):
        text = f"some nodes of {old.name} could not start again after a switch"
    else:
        text = f"{old.name} could not form again once it is stopped, so a failed switch could not be rolled back"
    return [f"WARNING: {text}:", *format_problem_lines(problem.facts() for problem in old.obstacles)]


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
    elif now.phase in (*IN_USE, record.RETURNING) and stopped.gossip.leader and started.is_stuck:
        see = Remedy("To see why", Playbook("status", {"eventstore_inventory_group": started.group}))
        yield Problem(INVALID, f"the nodes of {started.name} run, and have no leader", UNCHANGED, remedies=[see])


def advise_to_return(now: Situation) -> Remedy:
    return Remedy(f"To return to {now.old.name}", Playbook(MIGRATE, {BACK: "true"}))


def report_unfinished(now: Situation) -> Problem:
    text, remedies = f"the return to {now.old.name} has not finished", [advise_to_return(now)]
    if now.is_copy_outdated:
        remedies.append(Remedy(f"After that, to switch to {now.new.name}", now.switch))
    elif now.phase in IN_USE and now.old.can_take_writes:
        text = (
            f"{now.new.name} has the record of a switch, but {now.old.name} can take writes, and may have later events"
        )
        remedies.insert(0, Remedy(f"To count them, and hold {now.old.name} again", now.switch))
    elif now.phase in (record.SWITCHING, *IN_USE):
        text = f"the switch to {now.new.name} has not finished"
        remedies.insert(0, Remedy("To finish it", now.switch))
    else:
        order = "Or" if now.phase == record.RETURNING and now.fork else "After that"
        remedies.append(Remedy(f"{order}, to switch to {now.new.name}", now.switch))
    return Problem(UNFINISHED, text, UNCHANGED, remedies=remedies)
