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


def require_harmless(function: t.Callable[..., object], keywords: t.Mapping[str, object]) -> None:
    """Raise TypeError unless a dry run may make this call. The caller must pass ``check=True`` itself."""
    name = function.__qualname__
    if CHECK in inspect.signature(function).parameters:
        if not keywords.get(CHECK):
            raise TypeError(f"a dry run cannot call {name} without check=True: pass check=task.is_dry_run")
    elif not getattr(function, "is_read_only", False):
        raise TypeError(f"a dry run cannot call {name}: it has no keyword check, and is not read_only")
