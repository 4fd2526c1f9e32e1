# SPDX-License-Identifier: GPL-3.0-or-later
"""The command lines of the nodes that a manager is to start: checked, and written as its watchdog file."""

from __future__ import annotations

import typing as t

from ..common.errors import WatchdogError
from ..common.paths import WINDOWS_ABSOLUTE, explain_bad_path, normalize_path
from .watchdog import Entry, require_expressible


def render(nodes: t.Iterable[t.Sequence[str]], *, where: str = "watchdog file") -> str:
    """Write the canonical file for the arguments of each node; ``parse`` returns the same arguments."""
    lines = []
    for number, arguments in enumerate(nodes, start=1):
        require_expressible(arguments, where=f"{where}, node {number}")
        lines.append(f"# {' '.join(arguments)}\n")
    return "".join(lines)


def require_separate_configs(entries: t.Sequence[Entry], *, where: str = "watchdog file") -> None:
    """Refuse configuration files that are relative, and nodes that would run on the same database.

    The server itself does not refuse a second process on its Db directory (measured on 3.4.0).
    """
    seen: dict[str, int] = {}
    for number, entry in enumerate(entries, start=1):
        shown = " ".join(entry.arguments)
        key = shown
        if entry.config is not None:
            windows = bool(WINDOWS_ABSOLUTE.match(entry.config)) or entry.config.startswith("\\")
            problem = explain_bad_path(entry.config, windows=windows)
            if problem:
                raise WatchdogError(
                    f"node {number}: --config {problem}", where=where, hint="Write the absolute path of the file"
                )
            shown = f"--config {entry.config}"
            key = normalize_path(entry.config, windows=windows)
        first = seen.setdefault(key, number)
        if first != number:
            raise WatchdogError(
                f"nodes {first} and {number} both have {shown}",
                where=where,
                hint="Use a different configuration file and database for each node",
            )


def render_checked_nodes(nodes: t.Iterable[t.Sequence[object]]) -> str:
    """Return the watchdog file for ``nodes``; WatchdogError if they cannot be written, or cannot run side by side."""
    entries = []
    for number, node in enumerate(nodes, start=1):
        for argument in node:
            if isinstance(argument, bool) or not isinstance(argument, (str, int)):
                raise WatchdogError(f"expected strings as arguments, got {argument!r}", where=f"nodes, node {number}")
        entries.append(Entry(tuple(str(argument) for argument in node)))
    text = render((entry.arguments for entry in entries), where="nodes")
    require_separate_configs(entries, where="nodes")
    return text
