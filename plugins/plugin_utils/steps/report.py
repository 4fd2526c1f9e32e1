# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints what a playbook has done, or why it fails, in the terminal and as a report in HTML or JSON.

Any step can end its playbook with ``tell``, ``outcome`` or ``publish``. ``summary.py`` first waits for the cluster.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass
from datetime import datetime, timezone

from ansible import constants

from ...module_utils.cluster.gossip.types import GossipFacts
from ...module_utils.common.errors import ProblemFacts, format_problem_lines
from ...module_utils.common.playbooks.table import OWN_PLAY, REPORT, get_rules
from ...module_utils.config.state_types import get_host_state
from ...module_utils.deploy.reports import overview
from ...module_utils.deploy.reports.result import Result, Run, derive_due
from ...module_utils.deploy.reports.summary import format_machine_notes, format_play_outcome, list_due
from ...module_utils.deploy.upgrade.turns import REGISTERED, format_restart_table, list_watched_restarts
from ..common import current_playbook, kept_authority, result_file
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..common.terminal import show
from ..service import schedule

if t.TYPE_CHECKING:
    from ..common.action import Action

SUPPORT_CODES = ("support-ends", "known-defect")
# Names of Ansible's settings, so that an operator's own colours hold; they are empty where NO_COLOR is set.
_COLOURS = {overview.GOOD: "COLOR_OK", overview.BAD: "COLOR_ERROR", overview.DOUBTFUL: "COLOR_CHANGED"}


@dataclass(frozen=True)
class Report:
    """The state of a cluster, and the ``lines`` that say what the play has done.

    ``failure``: why the play fails. ``cause``: the error of an earlier task that has led to it, which the terminal has
    shown already. ``backups`` and ``operation``: as for ``page.view``. ``is_interim``: more work follows, so the JSON
    report stays unfinished.
    """

    gossip: GossipFacts
    lines: t.Sequence[str] = ()
    failure: str = ""
    cause: str = ""
    backups: t.Sequence[t.Mapping[str, str]] = ()
    operation: t.Mapping[str, object] | None = None
    is_interim: bool = False


def tell(task: Action, *, lines: list[str], failure: str = "") -> None:
    """Print lines about the whole play. Then fail with ``failure``, unless it is empty."""
    del task
    for line in lines:
        show(line)
    if failure:
        raise TaskFailure(failure)


def end_dry_run(task: Action, lines: list[str], hosts: t.Sequence[str]) -> None:
    """Print the last lines of a dry run that has no summary. ``hosts``: those that a real run would change."""
    tell(task, lines=lines)
    write_result(task, Result(due=list_due({}, current_playbook.name_begun(), hosts), lines=lines))


def outcome(task: Action, *, done: str) -> None:
    """Print the lines of ``format_outcome``."""
    tell(task, lines=format_outcome(task, done))


def format_outcome(task: Action, done: str) -> list[str]:
    """Say on which hosts the play is ``done``, such as stopped, on which it has failed, and which --limit excludes."""
    hosts, left = task.variables["ansible_play_hosts_all"], task.variables["ansible_play_hosts"]
    return format_play_outcome(task.plan, done, hosts, left, check=task.is_dry_run)


def publish(task: Action, report: Report, shown: t.Sequence[overview.Line] | None = None) -> None:
    """Print a report, write it to eventstore_report if that is set, also in a dry run, and raise its failure.

    ``shown``: what the terminal gets in place of the table and the lines.
    """
    for line in [*format_table(task, report), *map(overview.Line, report.lines)] if shown is None else shown:
        show(line.text, color=getattr(constants, _COLOURS[line.tone]) if line.tone in _COLOURS else None)
    if _read_json_path(task) and not report.is_interim:
        write_result(task, describe(task, report))
    elif path := read_html_path(task):
        _write_page(task, report, path)
    if report.failure:
        raise TaskFailure(_explain_failure(report))


def _explain_failure(report: Report) -> str:
    return f"{report.failure}. Its error is above." if report.cause else report.failure


def describe(task: Action, report: Report) -> Result:
    """Return a report as data."""
    gossip, hostvars = report.gossip, task.variables["hostvars"]
    results = {host: hostvars[host].get(REGISTERED) or {} for host in task.variables["ansible_play_hosts"]}
    untouched = []
    if task.is_dry_run:
        needing = schedule.list_needing(results)
        untouched = [host for host, registered in results.items() if registered.get("changed") or host in needing]
    due = list_due(results, current_playbook.name_work(task.variables), untouched)
    errors = list(filter(None, [report.cause, _explain_failure(report)]))
    if _is_undeployed(task, report):
        return Result(None, _list_support_problems(gossip), due, report.lines, errors)
    listed = {each.playbook for each in due}
    due += [each for each in derive_due(gossip["problems"], hostvars) if each.playbook not in listed]
    return Result(gossip["healthy"], gossip["problems"], due, report.lines, errors)


def begin_result(task: Action, playbook: str) -> None:
    """Mark the JSON report as unfinished, if the playbook writes one. A bad path so fails before any change."""
    if _takes_report(playbook) and (path := _read_json_path(task)):
        result_file.begin(path, Run(playbook, "", list(task.variables["hostvars"]), task.is_dry_run))


def announce_result(task: Action, result: Result) -> None:
    """Write what is due before this playbook runs others. The report stays unfinished until a result ``is_last``."""
    if path := _read_json_path(task):
        result_file.lead(path, _describe_run(task), result)


def write_result(task: Action, result: Result, *, is_last: bool = False) -> None:
    """Write the result of the playbook if eventstore_report names a JSON file, also in a dry run."""
    if path := _read_json_path(task):
        hosts, left = task.variables["ansible_play_hosts_all"], task.variables["ansible_play_hosts"]
        if failed := [host for host in hosts if host not in left]:
            result = result._replace(errors=[*result.errors, f"The run has failed on {', '.join(failed)}."])
        result_file.finish(path, _describe_run(task), result, is_last=is_last)


def read_html_path(task: Action) -> str:
    """Return the file for an HTML report; empty if the operator wants none."""
    path = read_given(task.variables, task._templar).read(REPORT)
    return str(path) if path and not result_file.is_json(path) else ""


def _takes_report(playbook: str) -> bool:
    return playbook == OWN_PLAY or REPORT in get_rules(playbook).options


def _read_json_path(task: Action) -> str:
    if not (result_file.is_begun() or _takes_report(current_playbook.name_begun())):
        return ""  # a success would outlast a later run that fails
    path = read_given(task.variables, task._templar).read_if_valid(REPORT)  # the check of the options reports it
    return str(path) if result_file.is_json(path) else ""


def _describe_run(task: Action) -> Run:
    hosts = list(task.variables["hostvars"])
    return Run(current_playbook.name_begun(), task.plan["cluster_name"], hosts, task.is_dry_run)


def format_table(task: Action, report: Report, *, is_status: bool = False) -> list[overview.Line]:
    """Return a line for each node, and the problems. The dry run of a first deployment raises no alarm."""
    plan, gossip = task.plan, report.gossip
    if _is_undeployed(task, report):
        lines = (
            overview.Line(line, overview.DOUBTFUL) for line in format_problem_lines(_list_support_problems(gossip))
        )
        return [overview.Line(f"{plan['cluster_name']}: no server runs yet"), *lines]
    is_brief = (is_status and gossip["healthy"]) or bool(plan.get("is_unmanaged"))
    if not is_brief and kept_authority.is_used(task, plan):
        plan = {**plan, "tls": {"ca": overview.FETCHED_CA}}
    return overview.format_cluster_table(gossip, plan, brief=is_brief, is_status=is_status)


def _is_undeployed(task: Action, report: Report) -> bool:
    """Tell whether this is the dry run of a first deployment."""
    return bool(task.is_dry_run and report.lines and overview.is_new(report.gossip, _find_running(task)))


def _list_support_problems(gossip: GossipFacts) -> list[ProblemFacts]:
    return [problem for problem in gossip["problems"] if problem["code"] in SUPPORT_CODES]


def _find_running(task: Action) -> dict[str, bool]:
    """Map each host that preflight has inspected to whether a server runs there."""
    hostvars = task.variables.get("hostvars", {})
    looks = {host: get_host_state(hostvars[host]) for host in task.variables.get("ansible_play_hosts_all", [])}
    return {
        host: bool(look.get("running")) or any(node.get("running") for node in look["nodes"])
        for host, look in looks.items()
        if "nodes" in look
    }


def _write_page(task: Action, report: Report, path: str) -> None:
    # Imported here, because most plays write no report, and it needs the code that reads a log.
    from ..recovery.page import render
    from ..recovery.page_parts import write_report

    hosts = {str(host): task.variables["hostvars"][host] for host in task.variables.get("ansible_play_hosts_all", [])}
    notes = format_machine_notes({host: get_host_state(values).get("notes", []) for host, values in hosts.items()})
    timeline, after = list_watched_restarts(hosts), report.gossip.get("watched")
    # The HTML report has the notes below, and a timeline in place of the table of restarts, whose last line is the sum.
    elsewhere = [*notes, *(format_restart_table(hosts, after)[:-1] if after else [])]
    page = render(
        report.gossip,
        task.plan,
        asked=datetime.now(timezone.utc),
        failure=f"{report.failure}: {report.cause}" if report.cause else report.failure,
        operation=report.operation,
        notes=notes,
        backups=report.backups,
        outcome=[line for line in report.lines if line not in elsewhere],
        turns=[*timeline, ("", after)] if timeline and after else timeline,
    )
    write_report(path, page)
