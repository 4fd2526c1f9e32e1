# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTML reports of the plan of an upgrade and of the checks before a hop, with all names of each finding."""

from __future__ import annotations

import typing as t
from datetime import datetime, timezone

from ...module_utils.common.errors import end_sentence
from ...module_utils.deploy.reports.overview import BAD, DOUBTFUL, GOOD
from ...module_utils.deploy.upgrade.obstacles.assessment import LOSS
from . import page_parts

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Plan
    from ...module_utils.deploy.upgrade.briefing import Briefing
    from ...module_utils.deploy.upgrade.obstacles.assessment import Assessment, Finding


def render(cluster: str, found: Assessment) -> str:
    """Return the report of the findings alone."""
    losses = [finding.code for finding in found.findings if finding.loses_data]
    if losses:
        verdict, tone, lines = "The upgrade can lose data", BAD, [f"Found: {', '.join(losses)}."]
    elif found.findings:
        verdict, tone, lines = "Read the notices before the upgrade", DOUBTFUL, []
    else:
        verdict, tone, lines = "No obstacle found", GOOD, []
    banner = page_parts.Banner(verdict, tone, lines, f"from {found.start} to {found.target}", found.unchecked)
    return _fill(cluster, banner, found.group_findings())


def render_plan(briefing: Briefing) -> str:
    """Return the whole plan, for someone who has to approve it."""
    tone = DOUBTFUL if briefing.needs_preparation else GOOD
    if briefing.loses_data or not briefing.overview["is_ready"]:
        tone = BAD
    found, title = briefing.found, briefing.overview["title"]
    banner = page_parts.Banner(briefing.verdict, tone, briefing.list_risks(), title, found.unchecked)
    return _fill(briefing.plan["cluster_name"], banner, found.group_findings(), briefing)


def render_done(plan: Plan, detail: str) -> str:
    """Return the plan of a cluster that has the wanted version, so that no earlier plan stays in the file."""
    return _fill(plan["cluster_name"], page_parts.Banner("Nothing to upgrade", GOOD, [], detail, []), {})


def _fill(
    cluster: str, banner: page_parts.Banner, groups: dict[str, list[Finding]], briefing: Briefing | None = None
) -> str:
    sections = {title: list(map(_describe, findings)) for title, findings in groups.items()}
    content: page_parts.View = {
        "name": cluster,
        "banner": banner,
        "problems": [],
        "losses": {LOSS: sections.pop(LOSS)} if LOSS in sections else {},
        "sections": sections,
        "briefing": briefing,
        "asked": page_parts.format_moment(datetime.now(timezone.utc)),
    }
    return page_parts.fill_template("page_upgrade_html.j2", content)


def _describe(finding: Finding) -> page_parts.View:
    return {
        "code": finding.code,
        "tone": BAD if finding.loses_data else DOUBTFUL,
        "amount": finding.amount,
        "text": end_sentence(finding.obstacle.problem.text),
        "hint": end_sentence(finding.obstacle.problem.hint),
        "names": finding.names,
        "unlisted": finding.total - len(finding.names) if finding.names else 0,
    }
