# SPDX-License-Identifier: GPL-3.0-or-later
"""Which functions the controller may call on a host in a dry run."""

from __future__ import annotations

import inspect
import typing as t

_Function = t.TypeVar("_Function", bound=t.Callable[..., object])
CHECK = "check"  # the keyword of a function that can rehearse its changes


def read_only(function: _Function) -> _Function:
    """Mark a function that changes nothing on its host."""
    vars(function)["is_read_only"] = True
    return function


def adapt_keywords(function: t.Callable[..., object], keywords: t.Mapping[str, object]) -> dict[str, object]:
    """Return the keywords of a call in a dry run. Raise TypeError for a function that would change its host."""
    if CHECK in inspect.signature(function).parameters:
        return {**keywords, CHECK: True}
    if not getattr(function, "is_read_only", False):
        raise TypeError(f"a dry run cannot call {function.__qualname__}: it has no keyword check, and is not read_only")
    return dict(keywords)
