# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the backups of the hosts for playbook backups. ``restorable.py`` has its other steps."""

from __future__ import annotations

import functools
import typing as t
from datetime import datetime, timezone

from ...module_utils.cluster.gossip.report import has_elected_leader
from ...module_utils.common.errors import format_problem_lines
from ...module_utils.deploy.reports import overview
from ...module_utils.deploy.reports.result import Result
from ...module_utils.host.coordination import ModuleFailed, Note, Notes
from ...module_utils.recovery.backup import lookup
from ...module_utils.recovery.jobs import host_listing
from ...module_utils.recovery.jobs.host_listing import Noted
from ...module_utils.recovery.restore.choice.sources import LogQuery
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show
from ..recovery import backups, host_backups, job_review, page_backups, page_parts, restore_commands
from . import restorable
from .report import read_html_path, write_result

if t.TYPE_CHECKING:
    from ..common.step import Task


class _Shown(t.NamedTuple):
    """What the table was made from. ``away``: the names in other storage; None if they were not listed."""

    found: dict[str, Noted]
    away: list[str] | None
    review: job_review.Review


NOTED = Notes[Noted]("backups of")
_SHOWN = Note[_Shown]("table of backups")


def read_host(task: Task) -> None:
    """Read the backups of this host and the results of its jobs, and on Linux what its logs can restore."""
    query = LogQuery(task.plan["cluster_name"], host_backups.locate_backups(task), host_backups.list_data(task))
    if task.is_on_windows:
        from ..windows.backups import describe_backups  # a play without Windows hosts does not load it

        with task.open_windows() as host:
            notes.keep(NOTED.of(task.host), describe_backups(host, query))
        return
    task.shows_progress = True
    listing = task.call(host_listing.read, query)
    notes.keep(NOTED.of(task.host), listing.noted)
    notes.keep(restorable.LOGS.of(task.host), listing.logs)
    for warning in listing.warnings:
        task.warn(warning)


def conclude(task: Task) -> None:
    """Print and report all that was found, and only then fail for what could not be read."""
    show_table(task)
    restorable.show_spans(task)
    write_report(task)
    restorable.require_complete(task)


def show_table(task: Task) -> None:
    """Print the table of backups, the heartbeat, the commands that restore everything, and the problems."""
    away, stored = _list_away(task), notes.recall(restorable.STORED)
    found = {host: noted for host in task.plan["hosts"] if (noted := notes.recall(NOTED.of(host)))}
    review = job_review.review_listings(task, found, stored)
    notes.keep(_SHOWN, _Shown(found, away, review))
    places = lookup.Places({host: noted["backups"] for host, noted in found.items()}, away=away)
    logs = {host: notes.recall(restorable.LOGS.of(host)) for host in task.plan["hosts"]}
    ends = {host: each.ends if each else None for host, each in logs.items()}
    format_commands = functools.partial(restore_commands.format_commands, task.plan, places, stored or {}, ends)
    commands = format_commands()
    if commands and _is_cluster_down(task):
        commands = format_commands(is_down=True)
    table = backups.tabulate(found, away, stored)
    remarks = [*backups.describe_stored(stored), *(f"{fact.name}: {fact.value}" for fact in review.heartbeat)]
    for line in (*table, *remarks, *commands, *format_problem_lines(review.problems)):
        show(line)


def write_report(task: Task) -> None:
    """Write the report if the operator has asked for one, also in a dry run."""
    if not read_given(task.variables, task._templar).read("eventstore_report"):
        return
    found, away, review = notes.need(_SHOWN)
    ages = [f"{fact.name}: {fact.value}" for fact in (*review.ages, *review.heartbeat)]
    write_result(task, Result(problems=review.problems, lines=ages))
    if not (path := read_html_path(task)):
        return
    findings = page_backups.Findings(
        found,
        away=away,
        stored=notes.recall(restorable.STORED),
        spans=notes.recall(restorable.SPANS),
        unread=[host for host in task.plan["hosts"] if host not in found],
        unread_logs=list(restorable.find_unread_logs(task)),
        facts=[*review.ages, *review.heartbeat],
        problems=review.problems,
    )
    page = page_backups.render(task.plan["cluster_name"], findings, asked=datetime.now(timezone.utc))
    page_parts.write_report(path, page)


def _list_away(task: Task) -> list[str] | None:
    """Run eventstore_backup_list on this host, also in a dry run; None if it is not set."""
    command = Reader.of(task).read_if_defined("eventstore_backup_list")
    if not command:
        return None
    host_backups.require_linux(task, "eventstore_backup_list", "Remove it from the inventory")
    return task.call(host_listing.list_away, str(command))


def _is_cluster_down(task: Task) -> bool:
    """Tell whether the cluster is known to have no leader with a majority. One that cannot be asked may run."""
    try:
        gossip = host_backups.ask_cluster(task, await_election=True)
    except ModuleFailed:
        return False
    return not has_elected_leader(gossip) and not overview.is_hidden(gossip)
