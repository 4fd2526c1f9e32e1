# SPDX-License-Identifier: GPL-3.0-or-later
"""A sweep tries every combination, or a fault at every step. With SLICE=n it tries only one slice of them.

``make test-slow`` and CI derive n from the product's files, so each state of the product tries other cases.
"""

from __future__ import annotations

import itertools
import os
import typing as t

T = t.TypeVar("T")


def mark_slice(count: int) -> t.Iterator[bool]:
    """Yield, for each next case, whether it is in the chosen one of ``count`` slices. Without SLICE, all are."""
    chosen = os.environ.get("SLICE")
    return (not chosen or (number - int(chosen)) % count == 0 for number in itertools.count())


def take_slice(cases: t.Iterable[T], count: int) -> list[T]:
    """Return every ``count``-th case, and at least one. A prime ``count`` mixes the factors of a product best."""
    listed = list(cases)
    return list(itertools.compress(listed, mark_slice(min(count, len(listed)))))
