# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a node's output, which the manager captures, and the node's own log, which says why it exited."""

from __future__ import annotations

import asyncio
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import (
    make_printable,
    parse_json,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import exit_reasons
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.readiness import SAYS_IT_EXITS

TAIL_BYTES = 64 * 1024
MAX_LINE = 300
LOOK_S = 0.5
# A node that truncates its database logs this, exits with 0 and wants to be started again (measured, 3.4.0 to 5.0.11).
TRUNCATION = ("TRUNCATION IS NEEDED", "ATTEMPT TO TRUNCATE EPOCH")
# <Log>/<date>/<address>-<port>-cluster-node.log, from 5.0 on .json with one object a line.
LOGS = ("*/*-cluster-node.log", "*/*-cluster-node.json")


def size(path: Path) -> int:
    """The bytes of a file; 0 if there is none."""
    try:
        return path.stat().st_size
    except FileNotFoundError:
        return 0


def last_lines(path: Path, count: int = 5, *, since: int = 0) -> str:
    """Return a node's exit reason, or else its last lines, from the byte ``since`` on and as one line."""
    try:
        text = "\n".join(_read_tail(path, since))
        lines = exit_reasons.select_exit_reason(text) or exit_reasons.select_last_lines(text, count)
    except OSError as error:
        return f"not readable ({error})"
    return " | ".join(line[:MAX_LINE] for line in lines) or "none"


def stats(body: bytes) -> dict[str, t.Any]:
    """Parse a node's answer to ``GET /stats``; empty if it is something else, such as a request for a user."""
    try:
        found = parse_json(body)
    except FormatError:
        return {}
    return found if isinstance(found, dict) else {}


def marks(log: Path | None) -> dict[Path, int]:
    """Return the current size of each log file of a node; later lines are those of the process that starts now."""
    try:
        return {path: size(path) for pattern in LOGS for path in log.glob(pattern)} if log else {}
    except OSError:
        return {}


def says(words: t.Collection[str], files: t.Mapping[Path, int]) -> bool:
    """Tell whether the last lines of these files, each from its offset on, contain one of the ``words``."""
    try:
        return any(word in line for path, since in files.items() for line in _read_tail(path, since) for word in words)
    except OSError:
        return False


async def given_up(path: Path, since: int) -> str:
    """Wait until the node prints that it exits, after the byte ``since``, and return its reason."""
    while True:
        await asyncio.sleep(LOOK_S)
        end = size(path)
        since = since if since <= end else 0  # someone emptied or removed it
        if says([SAYS_IT_EXITS], {path: since}):
            if not says([exit_reasons.EXIT_REASON], {path: since}):
                await asyncio.sleep(LOOK_S)  # the reason is the line after it
            return last_lines(path, 2, since=since)
        since = max(since, end - len(SAYS_IT_EXITS))


def _read_tail(path: Path, since: int = 0) -> list[str]:
    with path.open("rb") as file:
        file.seek(max(since, size(path) - TAIL_BYTES))
        lines = file.read(TAIL_BYTES).decode("utf-8", "replace").split("\n")
    return [make_printable(line.strip(), 10 * MAX_LINE) for line in lines if line.strip()]
