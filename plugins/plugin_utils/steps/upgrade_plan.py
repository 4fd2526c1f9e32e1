# SPDX-License-Identifier: GPL-3.0-or-later
"""The step of playbook upgrade_plan."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.deploy.reports.result import Result
from ...module_utils.deploy.upgrade import report
from ...module_utils.deploy.upgrade.briefing import Briefing
from ..common.action import TaskFailure
from ..common.playbook_options import read_given
from ..common.terminal import show
from ..deploy import upgrade_scan
from ..recovery import page_parts, page_upgrade
from .report import read_html_path, write_result

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def explain(task: Task) -> StepResult:
    """Show the route to upgrade_to, what it will meet, and the next command. Fail if there is no route."""
    given, gossip = read_given(task.variables, task._templar), get_gossip(task.variables)
    way = report.plan_with_support(gossip, task.plan, given.read("upgrade_to") or "")
    if way.problems:
        raise TaskFailure.of(way.problems)
    briefing, lines, steps = None, way.lines, []
    if way.overview:
        found = upgrade_scan.inspect_cluster(task, task.plan, gossip, way.hops[0]["from"], way.hops[-1]["to"])
        briefing = Briefing(task.plan, way.hops, way.overview, found)
        lines, steps = briefing.format_lines(lines), briefing.format_next_steps()
    show("\n".join(lines))
    write_result(task, Result(lines=[*lines, *steps]))
    if path := read_html_path(task):
        page = page_upgrade.render_plan(briefing) if briefing else page_upgrade.render_done(task.plan, lines[0])
        page_parts.write_report(path, page)
    for line in steps:
        show(line)
    return {"lines": [*lines, *steps]}
