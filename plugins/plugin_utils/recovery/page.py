# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTML report of a cluster: status first, readable on a phone, without a script and without other files.

``view`` decides everything that the page says and gives plain data; the template only places it and escapes it.
"""

from __future__ import annotations

import re
import typing as t
from datetime import datetime, timedelta

from ...module_utils.cluster.gossip.advice_generated import ADVICE
from ...module_utils.cluster.gossip.members import ALLOWED_SKEW_S
from ...module_utils.cluster.gossip.report import list_behind
from ...module_utils.cluster.gossip.rules_quorum import QUORUM_UNKNOWN
from ...module_utils.cluster.gossip.timeline import Watched, describe_switchover, describe_watched
from ...module_utils.cluster.gossip.types import ClusterFacts, MemberFacts
from ...module_utils.cluster.gossip.view import ALLOWED_LAG_BYTES
from ...module_utils.common import server_traits, space
from ...module_utils.common.errors import Playbook
from ...module_utils.common.http.certificate import CertificateFacts, ends_now, ends_soon, format_time_left
from ...module_utils.common.times import parse_iso
from ...module_utils.config.plan_types import Plan
from ...module_utils.deploy.reports import overview
from ...module_utils.deploy.reports.overview import BAD, DOUBTFUL, GOOD, PLAIN
from ...module_utils.deploy.upgrade.turns import list_write_loss_alarms
from . import page_parts, verification
from .page_parts import BAR, Banner, View

Names = t.Mapping[str, str]  # a node's name -> its name in the page: the machine's where that is enough
Cell = tuple[str, str]  # text and tone

_EMPTY = ("", PLAIN)
_IF_KNOWN = ("Free disk", "Certificate", "Manager", "In gossip")  # columns that are left out if they are empty
_AFTER, QUIET = "After the last restart", "no election and no loss of quorum"
# The parts of a turn, as Watch marks them: name of the part, tone, and the mark with which it ends.
_PARTS = (
    ("checks", PLAIN, "stopped_s"),
    ("stopped", BAD, "answered_s"),
    ("catching up", DOUBTFUL, "in_sync_s"),
    ("in sync", GOOD, "seconds"),
)
_POINTER = re.compile(r" The (?:problems and their )?remedies are listed above\.")  # true in the terminal only
# The banner says these in words.
_SILENCE = ("no-answer", "not-running", "machine-unreachable", "no-quorum", "no-master", QUORUM_UNKNOWN)


def render(gossip: ClusterFacts, plan: Plan, *, asked: datetime, **more: t.Any) -> str:
    """Return the HTML report; the arguments are those of ``view``."""
    return page_parts.fill_template("page_html.j2", view(gossip, plan, asked=asked, **more))


def view(
    gossip: ClusterFacts,
    plan: Plan,
    *,
    asked: datetime,
    turns: t.Sequence[tuple[str, Watched]] = (),
    outcome: t.Sequence[str] = (),
    failure: str = "",
    notes: t.Sequence[str] = (),
    backups: t.Sequence[t.Mapping[str, str]] = (),
    operation: t.Mapping[str, t.Any] | None = None,
) -> View:
    """Return the content of the HTML report as plain data.

    ``turns``: machine and ``watched`` of each restart, in their order, and of the time after; ``failure``: of the play.
    ``backups``: the facts of a review. ``operation``: ``title``, ``facts`` and ``to_do`` of one such as a restore.
    """
    problems = page_parts.describe_problems(overview.drop_symptoms(gossip["problems"]))
    to_do = list(operation["to_do"]) if operation else []
    rows = overview.build_overview_rows(gossip)
    names = {row.node["name"]: row.machine for row in rows if row.node}
    master = server_traits.traits(plan["version"]).master
    cells = [_describe_cells(row, gossip, plan, asked) for row in rows]
    heads = [name for name in next(iter(cells), ()) if name not in _IF_KNOWN or any(row[name][0] for row in cells)]
    return {
        "name": plan["cluster_name"],
        "banner": _make_banner(gossip, names, backups, has_failed=bool(failure)),
        "facts": list(_list_facts(gossip, names, master, _sum_up_work(problems, to_do, backups))),
        "failure": _POINTER.sub("", failure).splitlines(),
        "outcome": [_POINTER.sub("", line) for line in outcome if line not in to_do],
        "operation": operation,
        "problems": problems,
        "keys": [{"name": name, "tone": tone} for name, tone, _mark in _PARTS],
        "turns": _lay_out_timeline(turns),
        "groups": _group_by_leader(gossip, names, master),
        "heads": ("Host", *heads),
        "rows": [
            {
                "machine": row.machine,
                "cells": [{"name": name, "text": own[name][0], "tone": own[name][1]} for name in heads],
            }
            for row, own in zip(rows, cells)
        ],
        "notes": list(notes),
        "backups": list(backups),
        "ends": overview.suggest_further_checks(gossip, plan),
        "asked": page_parts.format_moment(asked),
    }


def _make_banner(
    gossip: ClusterFacts, names: Names, backups: t.Sequence[t.Mapping[str, str]], *, has_failed: bool
) -> Banner:
    faults = [] if gossip.get("is_held") else list(_list_faults(gossip, names))
    if overview.has_two_sites(gossip) or not gossip["has_quorum"]:
        verdict, tone = overview.format_quorum_verdict(gossip).capitalize(), BAD
    elif not gossip["healthy"]:
        verdict, tone = "Degraded", DOUBTFUL
    elif has_failed:
        verdict, tone = "Healthy, but the playbook failed", DOUBTFUL
    else:  # the cluster's health does not depend on its jobs
        verdict, tone = ("Needs attention", DOUBTFUL) if faults else ("Healthy", GOOD)
    lines = [*faults, _describe_writes(gossip), *filter(None, [gossip.get("migration")])]
    unchecked = list(_list_unchecked(gossip, backups))
    return Banner(verdict, tone, lines, overview.format_node_counts(gossip), unchecked)


def _list_faults(gossip: ClusterFacts, names: Names) -> t.Iterator[str]:
    """Say in a line or two what is wrong: which servers do not answer, and the other failures."""
    silent = [names[node["name"]] for node in gossip["members"] if overview.rate_server(node) == BAD]
    down = {node["host"] for node in gossip["members"] if overview.rate_server(node) == BAD}
    managers = [manager for manager in gossip["managers"] if overview.rate_server(manager) == BAD]
    silent += [f"the manager on {each['host'] or each['address']}" for each in managers if each["host"] not in down]
    if silent:
        yield f"No answer from {', '.join(silent)}."
    said = _SILENCE if silent else ()
    yield from page_parts.name_failures(problem for problem in gossip["problems"] if problem["code"] not in said)


def _describe_writes(gossip: ClusterFacts) -> str:
    """Say whether clients can write. That follows from the state of the nodes; no event is written."""
    codes = {problem["code"] for problem in gossip["problems"]}
    if overview.has_two_sites(gossip) or "several-masters" in codes:
        return "Writes can be lost: there is more than one leader."
    if overview.is_hidden(gossip) or "master-silent" in codes:
        return "Whether the cluster accepts writes is unknown."
    if not gossip["has_quorum"]:
        return "The cluster does not accept writes."
    if space.FULL in codes:
        return "The cluster accepts writes, but a full disk is about to stop a node."
    return "The cluster accepts writes."


def _list_unchecked(gossip: ClusterFacts, backups: t.Sequence[t.Mapping[str, str]]) -> t.Iterator[str]:
    """Name what the verdict does not cover."""
    yield from overview.list_unchecked(gossip)
    if not backups:
        yield f"Backups and scheduled jobs: {Playbook('backups')}"
    if all(fact["name"] != verification.TITLE for fact in backups):
        yield f"Corruption of data files: {Playbook('verify_data')}"


def _list_facts(gossip: ClusterFacts, names: Names, word: str, work: Cell) -> t.Iterator[tuple[str, str, str]]:
    """Yield (name, value, tone) for the strip under the verdict: leader, problems, standby, versions, clocks."""
    master = gossip["master"]
    is_hidden = overview.is_hidden(gossip)
    yield (
        word.capitalize(),
        names[master["name"]] if master else "unknown" if is_hidden else "none",
        GOOD if master else BAD,
    )
    yield "To do", *work
    cost = overview.describe_standby(gossip)
    if cost:
        yield "Data loss on site failover (RPO)", cost.text, cost.tone
    versions = sorted({node["es_version"] for node in gossip["members"] if node["es_version"]})
    yield "Version", ", ".join(versions) or "unknown", DOUBTFUL if len(versions) != 1 else PLAIN
    skew = gossip["clock_skew_s"]
    if not is_hidden:
        yield "Clocks", f"{skew:.1f} s apart", DOUBTFUL if skew > ALLOWED_SKEW_S else PLAIN


def _sum_up_work(problems: t.Sequence[View], to_do: t.Sequence[str], backups: t.Sequence[t.Mapping[str, str]]) -> Cell:
    warnings = sum(problem["code"] in ADVICE for problem in problems)
    counts = {"failure": len(problems) - warnings, "warning": warnings}
    work = [f"{count} {word}{'s' if count > 1 else ''}" for word, count in counts.items() if count]
    work += ["see the next steps"] if to_do else []
    due = [fact["name"] for fact in backups if fact["tone"] == DOUBTFUL]
    if due:
        work.append("verify the data" if due == [verification.TITLE] else "check the backups")
    if not work:
        return "nothing", GOOD
    return ", ".join(work), BAD if counts["failure"] else DOUBTFUL


def _group_by_leader(gossip: ClusterFacts, names: Names, word: str) -> list[View]:
    """Return each leader with the nodes that follow it; then the nodes that name no leader, or several."""
    nodes = {node["name"]: node for node in gossip["members"]}
    largest = max([ALLOWED_LAG_BYTES, *(overview.get_lag_bytes(node) or 0 for node in nodes.values())])
    named = {view["name"]: view["masters"][0] for view in gossip["views"] if len(view["masters"]) == 1}
    masters = [name for name in nodes if named.get(name) == name]
    followers: dict[str, list[View]] = {master: [] for master in masters}
    alone: list[View] = []
    behind = list_behind(gossip)
    for name, node in nodes.items():
        if name not in masters:
            followers.get(named.get(name, ""), alone).append(
                _describe_follower(names[name], node, largest, is_behind=name in behind)
            )
    groups = [
        {
            "name": names[master],
            "state": overview.describe_server_state(nodes[master]),
            "tone": overview.rate_server(nodes[master]),
            "followers": followers[master],
        }
        for master in masters
    ]
    title = (
        f"{word.capitalize()} unknown" if overview.is_hidden(gossip) else "Not replicating" if masters else f"No {word}"
    )
    return groups + ([{"name": title, "state": "", "tone": BAD, "followers": alone}] if alone else [])


def _describe_follower(name: str, node: MemberFacts, largest: int, *, is_behind: bool) -> View:
    lag = overview.get_lag_bytes(node)
    is_late = is_behind or overview.rate_server(node) != GOOD
    return {
        "name": name,
        "state": overview.describe_server_state(node),
        "tone": overview.rate_server(node),
        "lag": "" if lag is None else f"{space.format_byte_size(lag)} behind" if lag else "no lag",
        "lag_tone": DOUBTFUL if lag and is_late else GOOD,
        "bar": round(BAR * (lag or 0) / largest),
    }


def _describe_cells(row: overview.Row, gossip: ClusterFacts, plan: Plan, asked: datetime) -> dict[str, Cell]:
    """Map the head of each column after the first to the cell of this row."""
    node, manager = row.node, row.manager
    answer = next((view for view in gossip["views"] if node and view["name"] == node["name"]), None)
    clock = answer["clock_offset_s"] if answer else None
    is_modern = server_traits.traits(plan["version"]).one_http_port
    cells = {
        "State": (overview.describe_server_state(node), overview.rate_server(node)) if node else _EMPTY,
        "Address" if is_modern else "External": (node["address"], PLAIN) if node else _EMPTY,
        "In gossip" if is_modern else "Internal": (node["internal"], PLAIN) if node else _EMPTY,
        "Version": (node["es_version"], PLAIN) if node else _EMPTY,
        "Clock": _EMPTY if clock is None else (f"{round(clock, 1) or 0:+.1f} s", PLAIN),
        "Free disk": _describe_free_space(node["free_bytes"] if node else None),
        "Certificate": _describe_expiry(answer["certificate"] if answer else None, asked),
        "Manager": _EMPTY,
    }
    if is_modern and cells["In gossip"] == cells["Address"]:
        cells["In gossip"] = _EMPTY
    if manager and not is_modern:
        state = overview.describe_server_state(manager)
        cells["Manager"] = (f"{state} {manager['address']}", overview.rate_server(manager))
    return cells


def _describe_free_space(free: int | None) -> Cell:
    if free is None:
        return _EMPTY
    tight = space.check_free_space(free, "")
    if not tight:
        return space.format_byte_size(free), PLAIN
    return space.format_byte_size(free), BAD if tight.code == space.FULL else DOUBTFUL


def _describe_expiry(certificate: CertificateFacts | None, asked: datetime) -> Cell:
    if not certificate:
        return _EMPTY
    ends = parse_iso(certificate["not_after"])
    lifetime_s = (ends - parse_iso(certificate["not_before"])).total_seconds()
    left_s = (ends - asked).total_seconds()
    if left_s < 0:
        return "expired", BAD
    text = f"{format_time_left(left_s)} left"
    if ends_now(left_s, lifetime_s):
        return text, BAD
    return text, DOUBTFUL if ends_soon(left_s, lifetime_s) else PLAIN


def _lay_out_timeline(turns: t.Sequence[tuple[str, Watched]]) -> list[View]:
    """Place the restarts on one axis of time, which all bars share."""
    if not turns:
        return []
    began = [parse_iso(watched["began"]) for _who, watched in turns]
    end = max(time + timedelta(seconds=watched["seconds"]) for time, (_who, watched) in zip(began, turns))
    scale = BAR / max(1.0, (end - min(began)).total_seconds())
    restarts = [
        _describe_restart(who or _AFTER, watched, time, (time - min(began)).total_seconds(), scale)
        for time, (who, watched) in zip(began, turns)
    ]
    # The switchover comes before the leader's restart is watched.
    for (_first, before), (_second, after), restart in zip(turns, turns[1:], restarts[1:]):
        old, new = before["masters"][-1:], after["masters"][:1]
        if old and new and old != new:
            moved = {"text": f"just before, the leader moved from {old[0]} to {new[0]}", "tone": PLAIN}
            restart["lines"] = [moved, *(line for line in restart["lines"] if line["text"] != QUIET)]
    return restarts


def _describe_restart(who: str, watched: Watched, began: datetime, offset_s: float, scale: float) -> View:
    alarming = set(list_write_loss_alarms(watched))
    said = [{"text": line, "tone": BAD if line in alarming else PLAIN} for line in describe_watched(watched)]
    if "switchover" in watched:
        summary, *incidents = describe_switchover(watched["switchover"])
        said = [{"text": summary, "tone": PLAIN}, *({"text": line, "tone": BAD} for line in incidents), *said]
    label, bars, since = [], [], 0.0
    for name, tone, mark in _PARTS:  # of a span in which no restart was seen only the last
        until = t.cast("float | None", watched.get(mark))
        if until is not None:
            width = max(2, round(scale * (until - since)))
            label.append(f"{name} {until - since:.1f} s")
            bars.append({"tone": tone, "x": round(scale * (offset_s + since)), "width": width})
            since = until
    return {
        "who": who,
        "began": began.strftime("%H:%M:%S"),
        "seconds": f"{watched['seconds']:.1f}",
        "label": ", ".join(label),
        "bars": bars,
        "lines": said or [{"text": QUIET, "tone": "muted"}],
    }
