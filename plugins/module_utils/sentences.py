# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Helpers for lists of names in messages: shortening them, and grouping them by what is said of them."""

from __future__ import annotations

import typing as t

T = t.TypeVar("T")
Name = t.TypeVar("Name")
MAX_NAMES = 10


def join_names(names: t.Iterable[str]) -> str:
    """Join the first ``MAX_NAMES`` names with commas, and say how many more there are."""
    listed = list(names)
    more = f" and {len(listed) - MAX_NAMES} more" if len(listed) > MAX_NAMES else ""
    return ", ".join(listed[:MAX_NAMES]) + more


def group_by_statement(pairs: t.Iterable[tuple[T, Name]]) -> dict[T, list[Name]]:
    """Group pairs of a statement and a name into a mapping from each statement to its names."""
    names: dict[T, list[Name]] = {}
    for statement, name in pairs:
        names.setdefault(statement, []).append(name)
    return names


__all__ = ["MAX_NAMES", "group_by_statement", "join_names"]
