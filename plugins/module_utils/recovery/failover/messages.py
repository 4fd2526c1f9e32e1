# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines that playbook promote prints: the logs, the steps, the events of the old site, and what is left to do."""

from __future__ import annotations

import typing as t

from ...common.errors import Again, Playbook, Remedy
from ...common.space import format_byte_size
from ...common.tables import align_columns
from ...database.lineage import History
from ...database.log import messages
from ...deploy.plan.clients import describe_connection
from ...deploy.plan.lost import list_lost
from .nodes import PLAYBOOK, FailoverNode, join_hosts
from .sites import Sites, rank

if t.TYPE_CHECKING:
    from ...config.plan_types import Plan
    from .logs import Own
    from .steps import Step


def format_logs(sites: Sites) -> list[str]:
    """Return the table of the nodes, the best log first."""
    rows: list[tuple[str, ...]] = [("host", "state", "planned", "epoch", "log up to", "last event")]
    for node in (*sites.current, *rank(sites.returning)):
        log, last = node.log, node.log["kept"]["last"] if node.log["kept"] else None
        event = f"{last['time']}  {last['number']}@{messages.format_name(last['stream'], 30)}" if last else "-"
        epoch = "-" if log["epoch_number"] is None else str(log["epoch_number"])
        state = node.state or ("silent" if node.runs else "stopped")
        rows.append((node.host, state, "voter" if node.is_to_vote else "replica", epoch, str(log["end"]), event))
    corrupt = [node for node in (*sites.current, *sites.returning) if node.is_corrupt]
    return [
        *align_columns(rows),
        *(f"The log of {node.host} is corrupt: {node.log['corruption'][0]}" for node in corrupt),
    ]


def format_steps(sites: Sites, steps: t.Sequence[Step], *, is_full_stop: bool, forks: bool) -> list[str]:
    """Return the numbered list of what the run will do, and a warning if a disk may be too small for it."""
    lines = []
    if is_full_stop or sites.returning:
        stopped = [*(sites.current if is_full_stop else ()), *sites.returning]
        lines.append(f"stop {join_hosts(stopped)}, and keep them down, even after a reboot")
    if sites.returning:
        hosts = join_hosts(sites.returning)
        lines.append(f"put the data of {hosts} aside, and reuse what both sites have in common where possible")
    if forks and sites.best:
        lines.append(
            f"begin a new history at position {sites.best.log['end']}: later events of the old site are not in it"
        )
    numbered = [f"{number}. {line}" for number, line in enumerate([*lines, *(step["line"] for step in steps)], start=1)]
    needed = sites.best.log["size"] if sites.best else 0
    tight = join_hosts(node for node in sites.returning if node.log["free_bytes"] < needed)
    room = f"The disk of {tight} may be too small: beside the old data, a full copy of the log takes "
    room += f"{format_byte_size(needed)}. That is needed with start_empty, or if the old log cannot be rewound"
    return [*numbered, room] if tight else numbered


def advise_repair(stopped: t.Iterable[FailoverNode]) -> list[str]:
    """Say how the corrupt nodes that a run leaves stopped get back into the cluster."""
    lines = []
    for node in stopped:
        repair = Remedy("To repair it, and then set up its timers", Playbook("repair", limit=[node.host]), Again())
        lines.append(f"{node.host} stays stopped, because its log is corrupt: {node.log['corruption'][0]}. {repair}")
    return lines


def format_own_events(found: t.Mapping[str, Own], voters: t.Container[str] = ()) -> list[str]:
    """Say how many events only the old site has, and how to export them once they are aside.

    ``found``: by machine. The best log has each write that a majority of these machines has acknowledged.
    ``voters``: the planned ones, which are no longer the old site.
    """
    if not found:
        return []
    host = max(found, key=lambda name: found[name]["rank"])
    loss, aside = found[host]["loss"], found[host]["aside"]
    shared, dropped = loss["shared"], loss["dropped"]
    owner = f"former log of {host}" if host in voters else "old site"
    if dropped is None:
        lines = [f"How many events only {host} has is not known: {loss['unknown'] or 'it has another database'}"]
    elif dropped["first"] and dropped["last"]:
        span = f"from {dropped['first']['time']} to {dropped['last']['time']}"
        lines = [f"Only the {owner} has {messages.format_amount(dropped)}, {span}. The cluster does not get them"]
    else:
        lines = [f"The {owner} has no event that the cluster lacks"]
    if not aside:
        return lines
    if dropped is None or dropped["events"]:
        export = Playbook(
            "inspect", {"aside": aside, "since": str(shared or 0), "export": f"{host}-{aside}.jsonl"}, [host]
        )
        lines.append(str(Remedy("To export them", export)))
    places = ", ".join(f"{own['aside']} on {name}" for name, own in found.items() if own["aside"])
    return [
        *lines,
        f"The old data stay in the data directories until you remove them: {places}. They may hold the only copy of "
        "some events",
    ]


def format_end(plan: Plan, history: str) -> list[str]:
    """Return the last lines of promote: how clients connect, and what is left to do about the old site.

    ``history``: that of the cluster now.
    """
    lines, fork = describe_connection(plan), History.parse(history).promoted_at
    old = []
    for host in list_lost(plan):
        roles = {node["role"] for node in plan["hosts"][host]["nodes"]}
        if "voting" not in roles:
            old.append(host)
    if fork is None or not old:
        return lines
    back = Playbook(PLAYBOOK, {"stop_cluster": plan["cluster_name"]})
    alone = (
        "A cluster of one has no replicas: set eventstore_leaving: true for the lost hosts. When they answer again, "
        "take that off, and give two of them a vote"
    )
    present = [host for host in plan["hosts"] if host not in list_lost(plan)]
    return [
        *lines,
        f"The old site ({', '.join(old)}) can still acknowledge writes, until all clients are moved. The cluster never "
        "gets these events",
        f"Positions from {fork} on are used again: reset each subscriber whose checkpoint is there or later",
        str(Remedy(alone if plan["cluster_size"] == 1 else "When its hosts answer again, with the same roles", back)),
        str(Remedy("To begin the backups of the new history", Playbook("backup", limit=present))),
    ]
