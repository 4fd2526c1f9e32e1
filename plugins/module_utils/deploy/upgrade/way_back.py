# SPDX-License-Identifier: GPL-3.0-or-later
"""When an upgrade can still go back, and what the operator is told about going back or on."""

from __future__ import annotations

import typing as t

from ...common import server_traits
from ...common.errors import Again, Playbook, Problem, Remedy, join_list
from ...common.versions import Version
from ...config.plan_types import Plan, list_voting_nodes
from ...service.defining import secondary_indexes
from ..plan.lost import list_lost
from . import routes

if t.TYPE_CHECKING:
    from .new_appends import Search
    from .note import Note
    from .projection_check import Trial

PAUSE, IGNORE = routes.PAUSE, "upgrade_ignore_projections"
_UPLOADING_S = 600  # a continuous backup that is further behind is not expected to reach the present
NOT_CORRECTED = "Going back does not correct what projections have computed: reset those whose results are wrong"


def list_voting_hosts(plan: Plan, nodes: t.Container[str] | None = None) -> list[str]:
    """Return the hosts that can have the leader; with ``nodes``, only the hosts of these."""
    hosts = (name.partition("/")[0] for name in list_voting_nodes(plan) if nodes is None or name in nodes)
    return [host for host in dict.fromkeys(hosts) if host not in list_lost(plan)]


def explain_no_pause(plan: Plan, old: str, new: str) -> str:
    """Say why the upgrade has no moment at which a new node leads and an old one could take over; empty if it has."""
    if len(list_voting_hosts(plan)) < 2:
        return "only one host has a voting node"
    if obstacle := routes.explain_no_way_back(Version.parse(old), Version.parse(new)):
        return obstacle
    if server_traits.traits(old).managers:
        return "nodes up to 5.x cannot make a switchover"
    if not server_traits.can_replicate(new, old):
        return f"a leader of {new} cannot replicate to a node of {old}"
    return ""


def add_restore_point(note: Note, last_of_hosts: t.Sequence[t.Mapping[str, t.Any]], now: str) -> Note:
    """Note what a restore can go back to. ``last_of_hosts``: the last successes of each host."""
    backups = [last["backup"] for last in last_of_hosts if "backup" in last]
    newest = min(backups, key=lambda backup: abs(backup["age"]))["name"] if backups else None
    is_uploading = any(last["uploaded"]["age"] < _UPLOADING_S for last in last_of_hosts if "uploaded" in last)
    return note._replace(time=now if is_uploading else None, backup=newest)


def format_pause(plan: Plan, note: Note, old_hosts: t.Sequence[str], ignored: t.Sequence[str]) -> t.Iterator[str]:
    """Yield the last lines of a run that pauses."""
    yield (
        f"{plan['cluster_name']}: the upgrade is paused. A node of {note.new} leads, and {', '.join(old_hosts)} still "
        f"runs {note.old}. Try your applications, unchanged."
    )
    if limits := routes.describe_mixed_limits(note.old, note.new):
        yield f"{limits}."
    if effect := secondary_indexes.describe_going_back(note.new, note.old):
        yield f"{effect}."
    yield str(_advise_to_finish(plan, note.new, ignored))
    yield str(_advise_to_abandon(plan, note))


def report_broken(
    plan: Plan,
    note: Note,
    broken: t.Sequence[Trial],
    old_host: str,
    ignored: t.Sequence[str],
    stopped: t.Container[str],
) -> Problem:
    """Report projections that the upgrade has broken. ``old_host``: empty if all nodes are upgraded."""
    faults = "; ".join(f"{trial.name} ({trial.reason})" for trial in broken)
    text = f"projections that ran on {note.old} fault on {note.new}: {faults}"
    go_on = advise_to_ignore([*ignored, *(trial.name for trial in broken)])
    if old_host:
        hint = f"{old_host} was not upgraded, so you can still go back. Or correct the queries, and run this again"
        hint = ". ".join(filter(None, [hint, routes.describe_mixed_limits(note.old, note.new)]))
        move = Playbook("move_leader", {"move_leader_to": old_host})
        loss = server_traits.describe_rollback_loss(note.old, note.new)
        at_once = Remedy(f"To run them on {note.old} again at once", move, discards=loss and f"checkpoints: {loss}")
        remedies = [*([] if old_host in stopped else [at_once]), _advise_to_abandon(plan, note)]
    else:
        hint = "All nodes are upgraded, so only a restore goes back. Or correct the queries, and run this again"
        remedies = [_advise_to_restore(plan, note)]
    return Problem("upgrade-breaks-projections", text, hint, remedies=[*remedies, go_on])


def advise_to_ignore(names: t.Iterable[str]) -> Remedy:
    return Remedy("To go on regardless", Again({IGNORE: join_list(list(names))}))


def judge_log(plan: Plan, note: Note, found: Search, *, old_leads: bool) -> tuple[str, Problem | None]:
    """Return what the log says about going back, and the refusal that ``upgrade_accept`` overrides, if any."""
    effects = []
    if found.several_streams:
        effects.append(
            f"Event {found.several_streams} was appended to several streams at once. A running node of {note.old} "
            "shuts down when it receives such an append, and a client that makes them fails after going back"
        )
    if found.properties:
        effects.append(
            f"Event {found.properties} has properties. On {note.old}, clients get protobuf in place of its JSON "
            "metadata, and a projection that reads the metadata faults"
        )
    if not effects and not found.unknown:
        return "No append since the upgrade began has properties or spans several streams", None
    text = ". ".join(effects) or (
        f"The log was not checked for appends that {note.old} cannot read: {found.unknown.rstrip('.')}. An append to "
        "several streams shuts down its nodes, and it serves properties as protobuf in place of JSON metadata"
    )
    if not effects and old_leads:
        return text, None
    remedies = [_advise_to_finish(plan, note.new), Remedy("To go back regardless", Again({"upgrade_accept": note.old}))]
    return text, Problem("rollback-unsafe", text, "It is safer to finish the upgrade", remedies=remedies)


def _advise_to_finish(plan: Plan, new: str, ignored: t.Sequence[str] = ()) -> Remedy:
    more = {IGNORE: join_list(ignored)} if ignored else {}
    return routes.advise_to_finish(Version.parse(new), plan["version"], **more, **routes.list_ending_options(plan))


def _advise_to_abandon(plan: Plan, note: Note) -> Remedy:
    return routes.advise_to_abandon(
        Version.parse(note.old), Version.parse(note.new), False, **routes.list_ending_options(plan)
    )


def _advise_to_restore(plan: Plan, note: Note) -> Remedy:
    if not (note.time or note.backup):
        return Remedy(
            f"To find a backup of {note.old}, which the upgrade guide shows how to restore", Playbook("backups")
        )
    source = {"restore_until": note.time} if note.time else {"backup_name": str(note.backup)}
    restore = Playbook("restore", {**source, "stop_cluster": plan["cluster_name"], **routes.name_lost(plan)})
    return Remedy(
        f"To go back, with the package of {note.old} in the inventory",
        *routes.list_restore_commands(restore, note.new, note.old),
        discards=f"the events since {note.time or 'that backup'}",
    )
