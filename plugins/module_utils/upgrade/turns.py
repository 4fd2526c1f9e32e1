# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""A rolling restart: which services have a turn yet, and in which order; a line at each turn, a table at the end.

One that ended well can have had two leaders.
"""

from __future__ import annotations

import typing as t
from datetime import datetime

from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.progress import size
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.watch import Rejoined, Watched, lines
from ansible_collections.eventstore.cluster.plugins.module_utils.plan.types import Plan
from ansible_collections.eventstore.cluster.plugins.module_utils.tables import WIDTH, columns, shortened

Facts = t.Mapping[str, t.Any]

# What es_service returned for each service, as the role services has registered it.
REGISTERED = "services_results"
HEAD = ("machine", "stop to caught up", "copied", "leader then", "what else happened")
_NOTHING = "nothing"
_UNMEASURED = "whether clients could write was not measured (eventstore_turn: {canary: true} does)"
_MASTER = 20  # columns for the name of a leader


def roll(plan: Plan, machines: t.Mapping[str, Facts], typed: str) -> dict[str, t.Any]:
    """What filter es_roll returns. A machine with a full disk is left out: its nodes may not come back.

    ``machines``: machine -> ``services_results``, what es_service returned for each service, ``es_gossip``, how the
    cluster was before the first turn, and ``preflight_look``.
    """
    full = {host for host, each in machines.items() if (each.get("preflight_look") or {}).get("full_disks")}
    wanted = {host: [] if host in full else _wanted(_results(each), bool(typed)) for host, each in machines.items()}
    return {"wanted": wanted, "master": _last(machines), "refusal": _refusal(plan, machines, typed)}


def _results(machine: Facts) -> list[t.Any]:
    """What es_service returned for each service."""
    return [*(machine.get(REGISTERED) or {}).get("results", [])]


def _wanted(results: t.Sequence[Facts], everything: bool) -> list[str]:
    asked = [result for result in results if "restart_needed" in result and not _is_restarted(result)]
    return [str(result["item"]) for result in asked if everything or result["restart_needed"]]


def _is_restarted(result: Facts) -> bool:
    """It had its turn; ``watched`` is not there in check mode, and ``invocation`` not on Windows."""
    arguments = (result.get("invocation") or {}).get("module_args") or {}
    return bool(result.get("watched")) or arguments.get("state") == "restarted"


def _last(machines: t.Mapping[str, Facts]) -> str:
    """The machine of the leader, as the last turn has seen it, before the first one as the cluster was asked."""
    watched = [result["watched"] for each in machines.values() for result in _results(each) if result.get("watched")]
    if watched:
        masters = max(watched, key=lambda each: str(each["began"]))["masters"]
        return str(masters[-1]).partition("/")[0] if masters else ""
    asked = ((each.get("es_gossip") or {}).get("master") or {} for each in machines.values())
    return next((str(master["host"]) for master in asked if master.get("host")), "")


def _refusal(plan: Plan, machines: t.Mapping[str, Facts], typed: str) -> str:
    if typed not in ("", plan["cluster_name"]):
        return f"rolling_all is {typed}, but the cluster is {plan['cluster_name']}. No running node was stopped."
    results = (result for machine in machines.values() for result in _results(machine))
    wide = dict.fromkeys(name for result in results for name in result.get("stop_all_needed", []))
    if not wide:
        return ""
    return (
        f"Not restarted: {', '.join(wide)} must change on all nodes together; a node that was restarted alone could not"
        " join the others. No running node was stopped. Run playbook eventstore.cluster.stop with -e"
        f" stop_cluster={plan['cluster_name']}, then eventstore.cluster.start: no client can read or write until then."
    )


def turn(service: str, watched: Rejoined) -> str:
    """The line of a restart; ``watched``: of the time since the look before the stop."""
    happened = _happened(watched)
    return (
        f"{service} was caught up {_back(watched)} after its stop, {size(watched['copied_bytes'])} copied, leader is"
        f" {_master(watched)}{happened and f'; {happened}'}"
    )


def turns(machines: t.Mapping[str, Facts], after: Watched) -> list[str]:
    """A table of the restarts in their order, then the whole; empty if there was none.

    ``machines``: machine -> its variables; ``after``: ``watched`` of the time since the last turn.
    """
    found = spans(machines)
    if not found:
        return []
    masters = shortened([_master(each) for _host, each in found], _MASTER)
    rows = [
        (host, _back(each), size(each["copied_bytes"]), master, _happened(each) or _NOTHING)
        for (host, each), master in zip(found, masters)
    ]
    last = f"after the last turn, {after['seconds']:.0f} s: {_happened(after) or _NOTHING}"
    return [*columns([HEAD, *rows], WIDTH), last, _whole(found, after)]


def spans(results: t.Mapping[str, Facts]) -> list[tuple[str, Rejoined]]:
    """Machine and ``watched`` of each restart, in the order of the turns."""
    watched = [
        (host, each["watched"]) for host, found in results.items() for each in _results(found) if each.get("watched")
    ]
    return sorted(watched, key=lambda turn: str(turn[1]["began"]))


def alarms(watched: Watched) -> list[str]:
    """The lines of what may have lost writes: two leaders, and nodes that ended by themselves."""
    return lines({**watched, "elections": 0, "no_quorum_s": 0.0, "restarted": []})


def _whole(found: t.Sequence[tuple[str, Rejoined]], after: Watched) -> str:
    seconds = (_time(after) - _time(found[0][1])).total_seconds() + after["seconds"]
    without = max(each["no_quorum_s"] for each in [*(each for _host, each in found), after])
    measured = [each["no_write_s"] for _host, each in found if "no_write_s" in each]
    told = [f"{len(found)} restart{'s' if len(found) > 1 else ''} in {seconds:.0f} s"]
    told += [f"the longest time in which no write was acknowledged was {max(measured):.1f} s"] if measured else []
    told += [f"gossip showed no quorum for {without:.1f} s"] if without else []
    told += [_UNMEASURED] if len(measured) < len(found) else []
    return "; ".join(told)


def _back(watched: Rejoined) -> str:
    return f"{watched['back_s']:.1f} s"


def _master(watched: Watched) -> str:
    return str(watched["masters"][-1]) if watched["masters"] else "unknown"


def _time(watched: Watched) -> datetime:
    return datetime.strptime(watched["began"], "%Y-%m-%dT%H:%M:%SZ")


def _happened(watched: Watched) -> str:
    """What was seen in a span of time, in a line; the leader is shown next to it."""
    count = watched["elections"]
    elections = [f"{count} election{'s' if count > 1 else ''}"] if count else []
    pause = [f"no write was acknowledged for {watched['no_write_s']:.1f} s"] if "no_write_s" in watched else []
    return "; ".join([*elections, *lines({**watched, "elections": 0}), *pause])


__all__ = ["REGISTERED", "alarms", "roll", "spans", "turn", "turns"]
