# SPDX-License-Identifier: GPL-3.0-or-later
"""What the HTML reports share: the banner, the cards of problems, escaping, and writing the file."""

from __future__ import annotations

import os
import typing as t
from datetime import datetime, timezone
from pathlib import Path

import jinja2

from ...module_utils.cluster.gossip.advice_generated import ADVICE
from ...module_utils.common.errors import Again, ProblemFacts, Remedy, group_problem_places
from ...module_utils.common.playbooks.table import REPORT
from ...module_utils.deploy.reports.overview import BAD, DOUBTFUL
from ...module_utils.host.files import atomic
from ..common.action import TaskFailure
from ..common.command_line import read_command_line
from ..common.own_group import add_group_to_text
from ..common.terminal import show

View = dict[str, t.Any]

BAR = 1000  # width of a bar's viewBox
# Only the report of the cluster's state has this heading, also if an earlier release wrote it.
_OF_CLUSTER = "<h2>Replication</h2>"


class Banner(t.NamedTuple):
    """The top of a report. ``lines``: what is wrong, and what follows from it. ``unchecked``: shown next to it."""

    verdict: str
    tone: str
    lines: t.Sequence[str]
    detail: str
    unchecked: t.Sequence[str]


def fill_template(name: str, content: View) -> str:
    """Place plain data in a template of this directory, and escape all of it."""
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(Path(__file__).parent),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters["complete_commands"] = add_group_to_text
    return environment.get_template(name).render(content)


def describe_problems(problems: t.Iterable[ProblemFacts]) -> list[View]:
    """Return a card for each distinct problem. A failure has the tone ``BAD``, and a warning ``DOUBTFUL``."""
    return [
        {
            "code": code,
            "where": ", ".join(where),
            "text": text,
            "hint": hint,
            "tone": DOUBTFUL if code in ADVICE else BAD,
        }
        for (code, text, hint), where in group_problem_places(problems).items()
    ]


def name_failures(problems: t.Iterable[ProblemFacts]) -> list[str]:
    """Return a line for the banner with the code and the places of each failure; no line if there is none."""
    places: dict[str, list[str]] = {}
    for problem in problems:
        if problem["code"] not in ADVICE:
            places.setdefault(problem["code"], []).append(problem.get("where", ""))
    names = []
    for code, found in places.items():
        where = ", ".join(dict.fromkeys(filter(None, found)))
        names.append(f"{code} on {where}" if where else code)
    return [f"Found: {'; '.join(names)}."] if names else []


def format_moment(moment: datetime) -> str:
    """Format the time at which a report was made."""
    return moment.astimezone(timezone.utc).strftime("%Y-%m-%d %H:%M:%S UTC")


def write_report(path: str, page: str) -> None:
    """Write a report on the controller, and tell the operator where it is.

    A path in a file of variables reaches all playbooks. So a report of another kind replaces that of the cluster's
    state only if the path is on the command line.
    """
    full = os.path.abspath(os.path.expanduser(path))
    is_typed = any(REPORT in typed for typed in read_command_line().typed)
    if not is_typed and _OF_CLUSTER not in page and _shows_cluster(full):
        elsewhere = Remedy("To write it to another file", Again({REPORT: f"{os.path.splitext(full)[0]}-2.html"}))
        show(f"No HTML report was written, because {full} has the cluster's status. {elsewhere}")
        return
    try:
        atomic.write(full, page.encode(errors="replace"), mode=0o600, durable=False)
    except OSError as error:
        raise TaskFailure(
            f"The HTML report was not written to {path}: {error.strerror}. "
            "Set eventstore_report to a file in a directory that exists on the controller."
        ) from None
    show(f"HTML report written to {full}")


def _shows_cluster(path: str) -> bool:
    try:
        return Path(path).is_file() and _OF_CLUSTER.encode() in Path(path).read_bytes()
    except OSError:  # an unreadable file is not a report of this user
        return False
