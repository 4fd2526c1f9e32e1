# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which a restore or an export prefers its sources. Does no I/O. ../README.md has examples.

The rules are applied in two steps. ``pick_latest`` turns ``latest`` into a name before any log is read, because that
name tells whether the run continues an earlier one. ``PointSearch.decide`` then finds the source of a name or a point.
"""

from __future__ import annotations

import enum
import typing as t

from ...backup.lookup import LATEST

if t.TYPE_CHECKING:
    from ....database.log.points import Point


class Rule(enum.Enum):
    """One way to get a log. ``list_rules`` explains each."""

    BEFORE_UPGRADE = enum.auto()
    COMPLETE_SEGMENTS = enum.auto()
    CURRENT_LOG = enum.auto()
    INTERRUPTED = enum.auto()
    LATER_BACKUP = enum.auto()
    LOCAL_BACKUP = enum.auto()
    LOCAL_COPY = enum.auto()
    LOCAL_LOG = enum.auto()
    MOST_EVENTS = enum.auto()
    OLD_DATA = enum.auto()
    SEGMENTS = enum.auto()
    STORED_COPY = enum.auto()


def list_rules(name: str, point: Point | None, *, sees_all_hosts: bool) -> list[Rule]:
    """List the rules for backup_name and restore_until. The first that applies decides; without one, the run fails.

    An export sees only one host, which may be outdated, so it prefers the repository.
    """
    if name == LATEST:
        if not sees_all_hosts:
            return [Rule.CURRENT_LOG, Rule.LOCAL_BACKUP]
        return [
            Rule.INTERRUPTED,  # the name with which an interrupted restore began
            Rule.LOCAL_BACKUP,  # the newest backup outside of the repository, if that has nothing newer
            Rule.CURRENT_LOG,  # the repository's newest history, up to its last segment
        ]
    if name or point is None:
        return [
            Rule.LOCAL_COPY,  # if it is intact, or the repository has no copy
            Rule.STORED_COPY,  # the repository's copy
        ]
    if point.aside:
        return [Rule.OLD_DATA]  # an undo: only the hosts have what a restore has set aside
    rules = [
        Rule.BEFORE_UPGRADE,  # what the old version has uploaded, if the nodes cannot start with the local log
        Rule.INTERRUPTED,  # the log with which an interrupted restore began
        Rule.LOCAL_LOG,  # a local log that passes the point; the repository is not read
        Rule.MOST_EVENTS,  # a local log that may lack events before the time, or whatever has more
        Rule.SEGMENTS,  # the repository's segments up to the point
        Rule.LATER_BACKUP,  # the first off-site backup after the time, which is downloaded
    ]
    return rules if sees_all_hosts else [Rule.COMPLETE_SEGMENTS, *rules]  # segments that certainly lack nothing


def pick_latest(names: t.Mapping[Rule, str], *, sees_all_hosts: bool) -> str:
    """Return the name that ``latest`` stands for, or an empty one. ``names``: what each rule has found, if anything."""
    for rule in list_rules(LATEST, None, sees_all_hosts=sees_all_hosts):
        if names[rule]:
            return names[rule]
    return ""
