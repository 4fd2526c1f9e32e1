# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of a playbook as data, in the form of the JSON report. Programs read it, so no key changes its meaning."""

from __future__ import annotations

import json
import typing as t

from ...cluster.gossip.advice_generated import ADVICE
from ...common.errors import Playbook, ProblemFacts, end_sentence, read_problem
from ...common.playbooks.table import get_rules

FORMAT = 1  # a new key does not change it
UNFINISHED, UNHEALTHY, FAILED, DUE, OK = "unfinished", "unhealthy", "failed", "due", "ok"


class Due(t.NamedTuple):
    """A playbook that has work to do on these hosts."""

    playbook: str
    reason: str
    hosts: t.Sequence[str] = ()


class Result(t.NamedTuple):
    """What a playbook has found. ``is_healthy`` is None if it has not judged the cluster.

    ``due``: what remains to be done, in its order. ``lines``: the summary. ``errors``: why the playbook fails.
    """

    is_healthy: bool | None = None
    problems: t.Sequence[ProblemFacts] = ()
    due: t.Sequence[Due] = ()
    lines: t.Sequence[str] = ()
    errors: t.Sequence[str] = ()


class Run(t.NamedTuple):
    """The run that a result belongs to. ``hosts``: all of the inventory."""

    playbook: str
    cluster: str
    hosts: t.Sequence[str]
    is_dry_run: bool


def render(run: Run, result: Result, *, time: str, is_finished: bool, complete: t.Callable[[str], str] = str) -> str:
    """Return the text of the report. ``complete``: adds the arguments of this run to the commands in a sentence."""
    problems = []
    for problem in result.problems:
        described = _describe_problem(problem, run.hosts, complete)
        if described not in problems:
            problems.append(described)
    report = {
        "format": FORMAT,
        "playbook": run.playbook,
        "cluster": run.cluster or None,
        "time": time,
        "dry_run": run.is_dry_run,
        "verdict": judge(result, is_finished=is_finished),
        "healthy": result.is_healthy,
        "errors": list(dict.fromkeys(map(complete, result.errors))),
        "problems": problems,
        "due": [{"playbook": due.playbook, "reason": due.reason, "hosts": list(due.hosts)} for due in result.due],
        "summary": list(map(complete, result.lines)),
    }
    return json.dumps(report, indent=2) + "\n"


def judge(result: Result, *, is_finished: bool) -> str:
    """Return the verdict. A run that fails has ended, whatever else it had to do."""
    if not (is_finished or result.errors):
        return UNFINISHED
    if result.is_healthy is False:
        return UNHEALTHY
    if result.errors:
        return FAILED
    return DUE if result.due else OK


def derive_due(problems: t.Iterable[ProblemFacts], hosts: t.Container[str]) -> list[Due]:
    """Return the playbooks that cure these problems as they are, without an option and without discarding anything."""
    order: list[str] = []
    causes: dict[str, list[ProblemFacts]] = {}
    for problem in problems:
        playbooks = _list_plain_playbooks(problem)
        for position, playbook in enumerate(playbooks):
            if playbook not in order:  # it goes before the playbooks that follow it in this remedy
                later = [order.index(name) for name in playbooks[position:] if name in order]
                order.insert(min(later, default=len(order)), playbook)
            causes.setdefault(playbook, []).append(problem)
    due = []
    for playbook in order:
        codes = dict.fromkeys(problem["code"] for problem in causes[playbook])
        places = ",".join(problem.get("where", "") for problem in causes[playbook])
        due.append(Due(playbook, ", ".join(codes), _find_hosts(places, hosts)))
    return due


def _list_plain_playbooks(problem: ProblemFacts) -> list[str]:
    """Return the playbooks of a problem's only remedy; none if an operator has to choose, confirm or do more."""
    remedies = read_problem(problem).remedies
    if len(remedies) != 1 or remedies[0].discards:
        return []
    names = []
    for command in remedies[0].commands:
        if not isinstance(command, Playbook) or command.variables or command.check:
            return []
        names.append(command.name)
    return [] if all(get_rules(name).is_read_only for name in names) else names


def _describe_problem(
    problem: ProblemFacts, hosts: t.Container[str], complete: t.Callable[[str], str]
) -> dict[str, object]:
    where = problem.get("where", "")
    return {
        "code": problem["code"],
        "severity": "warning" if problem["code"] in ADVICE else "failure",
        "hosts": _find_hosts(where, hosts),
        "where": where,
        "text": complete(end_sentence(problem["text"])),
        "hint": complete(end_sentence(problem["hint"])),
    }


def _find_hosts(where: str, hosts: t.Container[str]) -> list[str]:
    """Return the hosts in the places of a problem. A place is HOST, HOST/NODE, or a file or a variable."""
    names = (place.strip().partition("/")[0] for place in where.split(","))
    return [name for name in dict.fromkeys(names) if name in hosts]
