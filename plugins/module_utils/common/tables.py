# SPDX-License-Identifier: GPL-3.0-or-later
"""Tables of text that fit into a terminal."""

from __future__ import annotations

import itertools
import typing as t

from .endpoint import is_name

Cells = tuple[str, ...]

WIDTH = 100  # of a terminal; operators' windows are rarely narrower
_NARROWEST = 9  # of a shortened name


def align_columns(lines: t.Sequence[Cells], width: int = 0) -> list[str]:
    """Align the cells in columns; with ``width`` the first column is shortened so that the lines fit."""
    widths = [max(map(len, column)) for column in zip(*lines)]
    rest = sum(widths[1:]) + 2 * (len(widths) - 1)
    names = [line[0] for line in lines]
    firsts = shorten_names(strip_common_domain(names), max(_NARROWEST, width - rest)) if width else names
    widths[0] = max(map(len, firsts))
    return [
        "  ".join(cell.ljust(size) for cell, size in zip((first, *line[1:]), widths)).rstrip()
        for first, line in zip(firsts, lines)
    ]


def strip_common_domain(cells: t.Sequence[str]) -> list[str]:
    """Remove the domain that all qualified names share from cells of the form ``machine`` or ``machine/node``."""
    hosts = {cell: cell.partition("/")[0] for cell in cells}
    dotted = {host for host in hosts.values() if "." in host and is_name(host)}
    from_the_end = zip(*(host.split(".")[:0:-1] for host in dotted))
    common = [labels[0] for labels in itertools.takewhile(lambda labels: len(set(labels)) == 1, from_the_end)]
    domain = "".join(f".{label}" for label in reversed(common))
    short = [cell.replace(hosts[cell], hosts[cell].removesuffix(domain), 1) for cell in cells]
    return short if len(set(short)) == len(hosts) else list(cells)


def shorten_names(names: t.Sequence[str], width: int) -> list[str]:
    """Shorten names in the middle to ``width`` so that they stay distinct; leave them whole if that is impossible."""
    keep = width - 3
    different = len(set(names))
    for head in sorted(range(keep + 1), key=lambda count: abs(count - keep // 2)):
        cut = [f"{name[:head]}...{name[len(name) - keep + head :]}" if len(name) > width else name for name in names]
        if len(set(cut)) == different:
            return cut
    return list(names)
