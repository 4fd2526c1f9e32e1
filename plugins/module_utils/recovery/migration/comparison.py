# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the answers of a trial node with those of the old cluster, which goes on taking writes.

The old cluster lists its users, groups and projections before the copy, and is asked for events after the trial node.
So whatever it shows and the trial node lacks is a real difference.
"""

from __future__ import annotations

import contextlib
import typing as t
import urllib.parse

from ...cluster.admin import projections
from ...common.errors import FormatError
from ...common.untrusted_input import make_printable, parse_json
from .hosts import Answer

USERS, GROUPS, PROJECTIONS = "/users/", "/subscriptions", "/projections/all-non-transient"
_DECIDED = (200, 404, 410)  # the stream exists, does not exist, or was deleted for good
_GONE = 410

Answers = t.Mapping[str, Answer]  # by path


class Catalog(t.NamedTuple):
    """The users of a cluster, its subscription groups as STREAM::GROUP, and its running projections."""

    users: t.Sequence[str]
    groups: t.Sequence[str]
    projections: t.Sequence[str]


class Verdict(t.NamedTuple):
    """``missing``: what the new cluster would lack. ``notices``: differences that lose nothing."""

    summary: str
    missing: list[str]
    notices: list[str]


def read_catalog(answers: Answers) -> Catalog:
    running = [each.name for each in read_projections(answers.get(PROJECTIONS)) if each.is_running]
    users = [str(each.get("loginName")) for each in _read_entries(answers.get(USERS), "data")]
    entries = _read_entries(answers.get(GROUPS))
    return Catalog(users, [f"{each.get('eventStreamId')}::{each.get('groupName')}" for each in entries], running)


def read_projections(answer: Answer | None) -> list[projections.Projection]:
    return (projections.parse(answer.body.encode()) if answer and answer.status == 200 else None) or []


def _read_entries(answer: Answer | None, key: str = "") -> list[t.Mapping[str, object]]:
    """Return the objects in an answer that is a list, or that has one under ``key``."""
    with contextlib.suppress(FormatError, LookupError, TypeError):
        if answer and answer.status == 200:
            content = parse_json(answer.body.encode())
            return [entry for entry in (content[key] if key else content) if isinstance(entry, dict)]
    return []


def are_decided(answers: Answers) -> bool:
    """Tell whether each answer says what the node has, and none that it is busy or refuses the user."""
    return all(answer.status in _DECIDED for answer in answers.values())


def is_loaded(before: Catalog, answers: Answers) -> bool:
    """Tell whether a new leader lists all groups, and has started all projections or has given them up."""
    listed = read_projections(answers.get(PROJECTIONS))
    settled = {each.name for each in listed if each.is_running or each.is_faulted or each.is_misreported}
    has_projections = PROJECTIONS not in answers or settled.issuperset(before.projections)
    return has_projections and set(read_catalog(answers).groups).issuperset(before.groups)


def compare(before: Catalog, trial: Answers, old: Answers) -> Verdict:
    """Compare the trial node with the catalog of the old cluster, and with its answers to the same reads."""
    missing, notices = [], list(_compare_projections(before, trial.get(PROJECTIONS)))
    for path, theirs in old.items():
        ours = trial[path]
        _empty, _streams, stream, number, _rest = path.split("/", 4)
        event = make_printable(f"event {number} of {urllib.parse.unquote(stream)}")
        if not are_decided({"old": theirs, "trial": ours}):
            missing.append(f"{event} (HTTP {theirs.status} from the old cluster, {ours.status} from the trial node)")
        elif not _list_ids(theirs) <= _list_ids(ours):
            missing.append(event)
        elif _list_ids(theirs) != _list_ids(ours) or (theirs.status == _GONE) != (ours.status == _GONE):
            notices.append(f"The old cluster hides {event} in another way. That is normal if it was just deleted")
    groups = read_catalog(trial).groups
    missing += (make_printable(f"the group {name}") for name in before.groups if name not in groups)
    summary = (
        f"{len(old) - len(before.users)} reads of streams, {len(before.users)} users, {len(before.groups)} "
        f"subscription groups and {len(before.projections)} running projections"
    )
    return Verdict(summary, missing, notices)


def _list_ids(answer: Answer) -> set[str]:
    return {str(entry.get("eventId")) for entry in _read_entries(answer, "entries")}


def _compare_projections(before: Catalog, answer: Answer | None) -> t.Iterator[str]:
    if before.projections and answer is None:
        names = make_printable(", ".join(before.projections))
        yield (
            f"The new cluster runs no projections, so these will stop: {names}. "
            "Set RunProjections in its eventstore_database_options"
        )
        return
    found = {each.name: each for each in read_projections(answer)}
    for name in before.projections:
        if name not in found or not found[name].is_running:
            state = f"{found[name].status} {found[name].reason}".strip() if name in found else "missing"
            yield f"The projection {make_printable(name)} runs on the old cluster, and on the trial node it is {state}"
