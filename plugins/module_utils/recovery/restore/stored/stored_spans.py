# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the spans of time to which the backups and segments of the repository can take a cluster back."""

from __future__ import annotations

import itertools
import typing as t

from ...repository import competition, segments
from ..choice import spans
from ..choice.spans import Span
from . import stored_logs
from .stored_choice import View

if t.TYPE_CHECKING:
    from ...repository.manifest import Manifest
    from ...repository.segments import Segment
    from ...repository.survey import Survey

# If no more directories of segments are left, they are all listed. A month has 260.
_LISTED_DIRECTORIES = 10


def find_spans(survey: Survey) -> tuple[list[Span], list[Span]]:
    """Return the spans whose segments were all seen, and those with older segments that would take too long to list."""
    if sum(each.is_placeholder for each in survey.segments) <= _LISTED_DIRECTORIES:
        survey.segment_list.open(lambda _each: True)
    view, seen, unlisted = View.of_repository(survey), list[Span](), list[Span]()
    listed, backups = view.segments, stored_logs.list_usable(view.backups)[::-1]
    stretches = competition.list_stretches(view.backups, listed)
    for database, began in {competition.identify_history(each) for each in listed if not competition.is_given_up(each)}:
        own = [each for each in listed if each.database == database]
        tip = segments.find_tip(each for each in own if each.history_began == began)
        # What an old site writes after a promotion is not what the cluster had at that time.
        replaced = [it.first for it in stretches if it.database == database and began < it.history_began <= it.first]
        for manifest in (each for each in backups if each.backup.database == database):
            found = segments.find_chain(manifest.backup.position, manifest.epoch_id, own, tip)
            chain = found.segments if found else []
            known = list(itertools.takewhile(lambda each: not each.is_placeholder, chain))
            seen += _measure(manifest, known, began, replaced)
            unlisted += _measure(manifest, chain, began, replaced) if len(known) < len(chain) else []
    return spans.merge(seen), spans.merge(unlisted)


def _measure(manifest: Manifest, chain: t.Sequence[Segment], began: int, replaced: t.Sequence[int]) -> list[Span]:
    """Return the span of one history in the segments after a backup, if they have any of it."""
    times = [each.ticks for each in chain if each.history_began == began and competition.has_own_records(each)]
    if not times:
        return []
    after = competition.describe_backup(manifest).last if manifest.history_began == began else times[0]
    until = min([times[-1] + 1, *replaced])  # a restore keeps what is before its time
    return [Span(database=manifest.backup.database, after=after, until=until)]
