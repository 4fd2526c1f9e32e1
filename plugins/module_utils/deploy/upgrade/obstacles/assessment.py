# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what the scan of a log and the answers of the nodes mean for one upgrade, and says it."""

from __future__ import annotations

import dataclasses
import textwrap
import typing as t

from ....common.errors import Again, Problem, Remedy, end_sentence, join_list
from ....common.sentences import MAX_NAMES
from ....common.untrusted_input import make_printable
from ....common.versions import Version
from ....database import old_index
from .. import matrix, support
from . import catalog
from .catalog import Obstacle
from .clients import Client, merge_clients, name_client

if t.TYPE_CHECKING:
    from .log_checks import LogScan
    from .node_checks import NodeAnswers

ACCEPT = "accept_loss"
LOSS, NOTICES, LATER = "Can lose data", "Notices", "For a later upgrade"
_FIRST_MODERN, _RESUMES_AFTER = Version.parse("20.6.0"), Version.parse(catalog.SUBSCRIPTION_SKIPS.since)
_VERSION_4 = Version.parse("4.0.0")
_FULLY_LISTED = (catalog.SUBSCRIPTION_SKIPS.code, catalog.TCP_CLIENTS.code, catalog.OLD_TCP_CLIENTS.code)
_OTHER_CLIENTS = "HTTP clients, and TCP clients that have not connected lately"
_WIDTH = 100


class Finding(t.NamedTuple):
    """An obstacle that this cluster has. There can be fewer ``names`` than their ``total``.

    ``is_later``: the upgrade ends before the version that it concerns. ``is_earlier``: it begins after that version.
    """

    obstacle: Obstacle
    names: t.Sequence[str]
    total: int
    is_later: bool = False
    needs_confirmation: bool = False
    is_earlier: bool = False

    @property
    def code(self) -> str:
        return self.obstacle.code

    @property
    def loses_data(self) -> bool:
        return self.obstacle.loses_data and not (self.is_later or self.is_earlier)

    @property
    def amount(self) -> str:
        return f"{self.total:,} {self.obstacle.noun}{'' if self.total == 1 else 's'}"

    def summarize(self) -> str:
        """Return the count and the first names. Groups and clients are all named, as the next run may miss them."""
        shown = self.names if self.code in _FULLY_LISTED else self.names[:MAX_NAMES]
        more = f" and {self.total - len(shown):,} more" if self.total > len(shown) else ""
        return f"{self.amount}: {', '.join(map(make_printable, shown))}{more}" if shown else self.amount

    def problem(self) -> Problem:
        return dataclasses.replace(self.obstacle.problem, text=f"{self.summarize()}. {self.obstacle.problem.text}")


class Assessment(t.NamedTuple):
    """What an upgrade from ``start`` to ``target`` will meet, the findings that lose data first."""

    start: str
    target: str
    findings: list[Finding]
    clients: list[Client]
    unchecked: list[str]

    def group_findings(self) -> dict[str, list[Finding]]:
        """Map the title of each section of a report to its findings, if it has any."""
        sections: dict[str, list[Finding]] = {}
        for finding in self.findings:
            title = LATER if finding.is_later else NOTICES
            sections.setdefault(LOSS if finding.loses_data else title, []).append(finding)
        return sections

    def format_lines(self) -> list[str]:
        lines = [] if self.findings else [f"The checks found no obstacle between {self.start} and {self.target}"]
        return [*lines, *self.format_section(LOSS), *self.format_notices()]

    def format_section(self, title: str) -> list[str]:
        findings = self.group_findings().get(title, [])
        heading = title.upper() if title == LOSS else title
        lines = ["", f"{heading}:"] if findings else []
        for finding in findings:
            problem = finding.obstacle.problem
            lines += _wrap(f"- {finding.code}: {finding.summarize()}", "")
            lines += _wrap(f"{end_sentence(problem.text)} {end_sentence(problem.hint)}", "  ")
        return lines

    def format_notices(self) -> list[str]:
        """Return the findings that lose no data, and what was not checked."""
        lines = [*self.format_section(NOTICES), *self.format_section(LATER)]
        if self.unchecked:
            lines += ["", "Not checked:"]
        for text in self.unchecked:
            lines += _wrap(f"- {text}", "")
        return lines

    def refuse(self, accepted: t.Collection[str]) -> list[Problem]:
        """Return a problem for each loss of data whose code the operator has not typed."""
        losses = [finding for finding in self.findings if finding.needs_confirmation]
        codes = dict.fromkeys([*accepted, *(finding.code for finding in losses)])
        again = Again({ACCEPT: join_list(list(codes))})
        remedy = Remedy("To go on nevertheless", again, discards="events of these streams")
        return [dataclasses.replace(each.problem(), remedies=[remedy]) for each in losses if each.code not in accepted]


def is_checked(version: str) -> bool:
    """Tell whether an upgrade from this version gets these checks."""
    return Version.parse(version) < _FIRST_MODERN


def meets(obstacle: Obstacle, start: str, target: str) -> bool:
    """Tell whether this upgrade is the one at which an obstacle takes effect."""
    old, since = Version.parse(start), Version.parse(obstacle.since)
    if obstacle is catalog.CHECKPOINT_BEYOND_END:  # any new leader resumes from it
        return old < since
    return old < since <= Version.parse(target)


def needs_scan(start: str, target: str) -> bool:
    """Tell whether anything in the log can affect this upgrade. A scan of 2 TB takes hours."""
    return any(meets(obstacle, start, target) for obstacle in catalog.OBSTACLES)


def assess_clients(start: str, target: str, answers: t.Sequence[NodeAnswers]) -> Assessment:
    """Assess an upgrade from 20.6 to 23.10, of which only the TCP clients are checked."""
    seen, gaps = [], [_OTHER_CLIENTS]
    for answer in answers:
        seen += answer["clients"]
        gaps += answer["unchecked"]
    clients = merge_clients(seen)
    names, obstacle = list(dict.fromkeys(map(name_client, clients))), catalog.MODERN_TCP_CLIENTS
    findings = [Finding(obstacle, names, len(names), is_later=not meets(obstacle, start, target))] if names else []
    return Assessment(start, target, findings, clients, list(dict.fromkeys(gaps)))


def assess(
    start: str,
    target: str,
    scan: LogScan | None,
    answers: t.Sequence[NodeAnswers] = (),
    *,
    unchecked: t.Sequence[str] = (),
    new_index: bool = False,
) -> Assessment:
    """Assess an upgrade. ``scan``: None if no log could be read. ``new_index``: the new nodes rebuild the index."""
    old, new = Version.parse(start), Version.parse(target)
    clients = merge_clients(client for answer in answers for client in answer["clients"])
    names = _collect_names(scan, answers, clients, old)
    formats = [old_index.FIRST_FORMAT] if names.get(catalog.OLD_INDEX.code) else []
    new_index = new_index or old_index.must_rebuild(start, target, formats)
    findings = []
    for obstacle in catalog.OBSTACLES:
        listed, since = list(dict.fromkeys(names.get(obstacle.code, ()))), Version.parse(obstacle.since)
        total = max(len(listed), scan["counts"].get(obstacle.code, 0) if scan else 0)
        if not total or _is_settled(obstacle, old, new):
            continue
        if meets(obstacle, start, target) or (new_index and obstacle is catalog.WRITTEN_AFTER_DELETE):
            findings.append(Finding(obstacle, listed, total, needs_confirmation=obstacle.is_certain))
        elif new < since:
            findings.append(Finding(obstacle, listed, total, is_later=True))
        else:
            earlier = catalog.SUBSCRIPTION_HAS_SKIPPED if obstacle is catalog.SUBSCRIPTION_SKIPS else obstacle
            findings.append(Finding(earlier, listed, total, is_earlier=True))
    findings += _find_skipped_transactions(findings, new)
    findings.sort(key=lambda finding: (not finding.loses_data, finding.is_later))
    gaps = [*unchecked, *_list_gaps(scan, old), *(text for answer in answers for text in answer["unchecked"])]
    return Assessment(start, target, findings, clients, list(dict.fromkeys(gaps)))


def _find_skipped_transactions(findings: t.Sequence[Finding], target: Version) -> list[Finding]:
    """Name the streams with explicit transactions again, if the target can skip their events."""
    if not support.SKIPS_TRANSACTIONS.affects(target):
        return []
    found = [finding for finding in findings if finding.obstacle is catalog.TRANSACTIONS]
    return [Finding(catalog.TRANSACTIONS_SKIPPED, finding.names, finding.total) for finding in found]


def _is_settled(obstacle: Obstacle, old: Version, new: Version) -> bool:
    """Tell whether an obstacle is past, or the upgrade deals with it."""
    if obstacle is catalog.PROJECTIONS_REPLAY:
        return old >= _VERSION_4 and matrix.stops_projections(str(old), str(new))
    if obstacle is catalog.SUBSCRIPTION_SKIPS:  # the records of these servers look like those of earlier ones
        return _RESUMES_AFTER <= old < _VERSION_4
    return obstacle.ends and old >= Version.parse(obstacle.since)


def skips_checkpoint(start: str, target: str) -> bool:
    """Tell whether an upgrade makes subscriptions resume after their checkpoint, where they resumed at it."""
    return Version.parse(start) < _RESUMES_AFTER <= Version.parse(target)


def _collect_names(
    scan: LogScan | None, answers: t.Sequence[NodeAnswers], clients: t.Sequence[Client], old: Version
) -> dict[str, list[str]]:
    names: dict[str, list[str]] = {}
    for found in [scan["found"] if scan else {}, *(answer["found"] for answer in answers)]:
        for code, listed in found.items():
            names.setdefault(code, []).extend(listed)
    names[catalog.TCP_CLIENTS.code] = list(map(name_client, clients))
    maybe_old = [client for client in clients if client["is_old"] is not False or old < _VERSION_4]
    names[catalog.OLD_TCP_CLIENTS.code] = list(map(name_client, maybe_old))
    return names


def _list_gaps(scan: LogScan | None, old: Version) -> t.Iterator[str]:
    yield from scan["unchecked"] if scan else ()
    if scan and scan["caught_up"] and old < _RESUMES_AFTER:
        yield (
            f"Groups whose checkpoint is the last event of their stream ({len(scan['caught_up'])}): the log does not "
            "show whether that event was acknowledged. Keep their consumers connected until the upgrade"
        )
    yield _OTHER_CLIENTS


def _wrap(text: str, indent: str) -> list[str]:
    return textwrap.wrap(
        text, _WIDTH, initial_indent=indent, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False
    )
