# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds variables that look like ours under another prefix. Other roles may own them, so they are only warned of."""

from __future__ import annotations

import difflib
import re
import typing as t

from .variables import PREFIX, VARIABLES

_PRODUCTS = ("eventstore", "eventstoredb", "kurrentdb", "kurrent", "esdb")
_NAME = re.compile(r"((?:event_|kurrent_(?=db_))?[a-z]+(?:_db(?=_))?)_(\w+)")


def warn_of_prefixes(names: t.Collection[str]) -> t.Iterator[str]:
    """Yield a warning for each such name among the variables of a host, unless the right one is set too."""
    for name in names:
        match = None if name.startswith((PREFIX, "ansible_")) else _NAME.fullmatch(name.lower())
        if match and _is_product(match[1].replace("_", "")):
            known = [variable.removeprefix(PREFIX) for variable in VARIABLES]
            for rest in difflib.get_close_matches(match[2], known, n=1, cutoff=0.85):
                if f"{PREFIX}{rest}" not in names:
                    yield f"{name} has no effect on this collection, whose variable is {PREFIX}{rest}"


def _is_product(word: str) -> bool:
    alike = [product for product in _PRODUCTS if product[0] == word[0]]  # "current" is no slip
    return bool(difflib.get_close_matches(word, alike, cutoff=0.85))
