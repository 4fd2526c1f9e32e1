# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the operator why a node, a source or a file was chosen or passed over.

The code that decides calls ``explain``. A playbook shows the lines with -v, and a timer writes them to the journal.
They must not contain secrets or the content of events.
"""

from __future__ import annotations

import contextlib
import typing as t

# The key under which a module returns its lines. The action plugin shows them and removes the key.
RESULT_KEY = "explanations"
MOST_MODULE_LINES = 200
MOST_NAMES = 3

_printers: list[t.Callable[[str], object]] = []


def explain(line: str) -> None:
    """Report one decision and its reason, if anybody has asked for explanations."""
    if _printers:
        _printers[-1](line)


def explain_files(decision: str, names: t.Collection[str], reason: str) -> None:
    """Report one decision about any number of files in one short line; report nothing if there are no files."""
    if not names:
        return
    listed = ", ".join(sorted(names)[:MOST_NAMES])
    if len(names) > MOST_NAMES:
        listed += f" and {len(names) - MOST_NAMES} more files"
    explain(f"{decision} {listed}: {reason}")


@contextlib.contextmanager
def report_to(show: t.Callable[[str], object]) -> t.Iterator[None]:
    """Give each explanation inside the block to ``show``. Of nested blocks, the innermost gets them."""
    _printers.append(show)
    try:
        yield
    finally:
        _printers.pop()


def build_result(lines: t.Sequence[str]) -> dict[str, t.Any]:
    """Return the part of a module's result that carries these explanations, shortened if there are too many."""
    kept = list(lines[:MOST_MODULE_LINES])
    if len(lines) > MOST_MODULE_LINES:
        kept.append(f"{len(lines) - MOST_MODULE_LINES} more decisions are not shown")
    return {RESULT_KEY: kept} if kept else {}
