# SPDX-License-Identifier: GPL-3.0-or-later
"""Words what verify_data has found about the event numbers of the nodes, which mostly have the same events."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import Again, Problem, Remedy
from ...module_utils.common.untrusted_input import make_printable
from ...module_utils.database.integrity.event_numbers import ACCEPT, CODE, LONGEST_NAME, Misnumbered, Numbering

NAMED_STREAMS = 10


def list_statements(found: Numbering) -> t.Iterator[str]:
    """Yield a line for each misnumbered event of a node."""
    for event in found.events:
        name = _format_name(event)
        yield f"stream {name} has event {event.number} after {event.previous}, at position {event.position}"
    if found.file:
        yield f"{found.count - len(found.events)} more misnumbered events; {found.file} on that host lists all"
    if found.accepted:
        yield f"misnumbered events that {ACCEPT} covers: {found.accepted}"


def find_problems(nodes: t.Mapping[str, Numbering], *, has_corruption: bool) -> t.Iterator[Problem]:
    """Yield one problem for the misnumbered events of all nodes, and one for each node whose check has failed."""
    affected = {name: found for name, found in nodes.items() if found.count}
    if affected:
        events = sorted({event for found in affected.values() for event in found.events})
        listed = [f"{_format_name(event)} (position {event.position})" for event in events[:NAMED_STREAMS]]
        text = f"the event numbers go backwards in {', '.join(listed)}"
        if len(events) > NAMED_STREAMS:
            text += ", and in the other streams that the run has listed"
        hint = (
            "No repair cures that. A restart can hide these events and the later ones of their streams, and a scavenge "
            "can erase them, so first save them from $all"
        )
        if has_corruption:
            hint = f"Corruption can alter a number, so check again after the repair. Otherwise: {hint}"
        last = max(found.last for found in affected.values())
        accept = Remedy("Then, to accept them", Again({ACCEPT: str(last)}))
        yield Problem(CODE, text, hint, ", ".join(affected), [accept])
    for name, found in nodes.items():
        if found.failure:
            yield Problem("not-verified", f"the event numbers were not checked to the end: {found.failure}", "", name)


def _format_name(event: Misnumbered) -> str:
    return make_printable(event.stream, LONGEST_NAME)
