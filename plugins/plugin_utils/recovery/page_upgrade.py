# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The HTML report of what an upgrade will meet, with all names of each finding."""

from __future__ import annotations

import typing as t
from datetime import datetime, timezone

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import end_sentence
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.overview import BAD, DOUBTFUL, GOOD
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import page_parts

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles.assessment import (
        Assessment,
        Finding,
    )


def render(cluster: str, found: Assessment) -> str:
    """Return the report."""
    losses = [finding.code for finding in found.findings if finding.loses_data]
    if losses:
        verdict, tone, lines = "The upgrade can lose data", BAD, [f"Found: {', '.join(losses)}."]
    elif found.findings:
        verdict, tone, lines = "Read the notices before the upgrade", DOUBTFUL, []
    else:
        verdict, tone, lines = "No obstacle found", GOOD, []
    content = {
        "name": cluster,
        "banner": page_parts.Banner(verdict, tone, lines, f"from {found.start} to {found.target}", found.unchecked),
        "problems": [],
        "sections": {title: list(map(_describe, findings)) for title, findings in found.group_findings().items()},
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
