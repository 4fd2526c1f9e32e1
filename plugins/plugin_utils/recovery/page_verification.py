# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTML report of playbook verify_data."""

from __future__ import annotations

import typing as t
from datetime import datetime

from ...module_utils.common.errors import Playbook, ProblemFacts
from ...module_utils.common.sentences import group_by_statement
from ...module_utils.database.integrity.verifier import summarize
from ...module_utils.deploy.reports.overview import BAD, DOUBTFUL, GOOD
from . import page_parts
from .verification import Results

LISTED_FILES = 100  # of one node; a bad disk can have thousands


def render(
    cluster: str, results: Results, problems: t.Sequence[ProblemFacts], *, unread: t.Sequence[str], asked: datetime
) -> str:
    """Return the report. ``problems``: why the playbook fails. ``unread``: the nodes without a result."""
    content = {
        "name": cluster,
        "banner": _make_banner(results, problems, unread),
        "problems": page_parts.describe_problems(problems),
        "nodes": [_describe_node(results, name) for name in results.names],
        "asked": page_parts.format_moment(asked),
    }
    return page_parts.fill_template("page_verification_html.j2", content)


def _make_banner(results: Results, problems: t.Sequence[ProblemFacts], unread: t.Sequence[str]) -> page_parts.Banner:
    corrupt = [name for name in results.names if results.find_faults(name)]
    if corrupt:
        verdict, tone, lines = "Corruption found", BAD, [f"Corrupt files on {', '.join(corrupt)}."]
    elif misnumbered := results.list_misnumbered():
        verdict, tone, lines = "Misnumbered events", BAD, [f"Event numbers go backwards on {', '.join(misnumbered)}."]
    elif problems or unread or not results.names:
        verdict, tone = "Incomplete", BAD if problems else DOUBTFUL
        lines = [f"No corruption was found on {', '.join(results.names)}." if results.names else "No node was read."]
    else:
        verdict, tone, lines = "No corruption found", GOOD, []
    read = f"{len(results.names)} of {len(results.names) + len(unread)} nodes read"
    return page_parts.Banner(verdict, tone, lines, read, _list_unchecked(results, unread))


def _list_unchecked(results: Results, unread: t.Sequence[str]) -> list[str]:
    """List the nodes that were not read, and what could not be verified or compared on the others."""
    notes = []
    for name in results.names:
        notes += [(note, name) for note in results.list_notes(name)]
    lines = [f"{', '.join(unread)}: not read"] if unread else []
    lines += [f"{', '.join(names)}: {note}" for note, names in group_by_statement(notes).items()]
    return [*lines, f"Whether the cluster accepts writes: {Playbook('status')}"]


def _describe_node(results: Results, name: str) -> page_parts.View:
    faults = results.find_faults(name)
    amount = summarize(results.nodes[name].found, faults) if name in results.nodes else ""  # unknown on Windows
    return {
        "name": name,
        "state": "corrupt" if faults else "no corruption found",
        "tone": BAD if faults else GOOD,
        "lines": list(filter(None, [amount, results.describe_extent(name)])),
        "files": [faults[file] for file in sorted(faults)[:LISTED_FILES]],
        "unlisted": max(0, len(faults) - LISTED_FILES),
    }
