# SPDX-License-Identifier: GPL-3.0-or-later
"""The claim of a stop as a Windows host makes it: one script connects, looks for rivals, and stops the service.

The rule is that of ``stopping.claim``, with the same source ports, so that the two see each other. No process stays on
the host between two scripts, so the stop is sent by the script that holds the connections. A node that was stopped
since the controller's sweep takes no connection; a deadline on the host's clock keeps that sweep fresh.
"""

from __future__ import annotations

import datetime
import re
import typing as t

from ...common.endpoint import Endpoint
from . import answers, network, script

# The sweep may take 2 s, and the start of PowerShell some more.
FRESH_S = 10
CLAIMED, RIVALS, LATE, BLOCKED = "CLAIMED", "RIVALS", "LATE", "ERROR"

_ROOT_PORT = "([6-9][0-9][0-9]|10[01][0-9]|102[0-3])"  # claim.ROOT_PORTS


class Attempt(t.NamedTuple):
    """The outcome of a claim. ``text`` is the stop's output if CLAIMED, the addresses if RIVALS, why if BLOCKED."""

    kind: str
    text: str = ""


def to_ticks(host_time: str, later_s: float) -> int:
    """Return ``later_s`` after the host's UTC time as DateTime.Ticks: in 100 ns since the year 1."""
    since = datetime.datetime.fromisoformat(host_time) - datetime.datetime.min
    return int(since.total_seconds() + later_s) * 10**7


def build_claim(
    own: t.Iterable[Endpoint], links: t.Mapping[int, Endpoint], deadline: int, stop: t.Sequence[str]
) -> str:
    """The part that runs the parts ``stop`` if its claim holds. ``links``: source port -> another node."""
    places = "|".join(sorted({_build_pattern(endpoint) for endpoint in own})) or "none"
    # Only the side that has closed first is in TimeWait, and then both have.
    pattern = script.literal(f"^(?!TimeWait)[A-Za-z0-9]+ ({places}) [^ ]+:{_ROOT_PORT}$")
    text = f"EsClaim {pattern} {deadline:d} {{ {'; '.join(stop)} }}"
    for port, other in links.items():
        text = f"EsLink {port} {script.literal(other.host)} {other.port} {{ {text} }}"
    return text


def _build_pattern(endpoint: Endpoint) -> str:
    return f"[^ ]+:{endpoint.port}" if endpoint.host in (network.ANY, "::") else re.escape(str(endpoint))


def read(printed: str) -> Attempt | None:
    """Parse the output of the part that claims a stop; None if it is something else."""
    first, _newline, rest = printed.partition("\n")
    if first.rstrip() == f"{answers.MARK}{CLAIMED}":
        return Attempt(CLAIMED, rest)
    said = answers.parse_answer(printed)
    if said is None or said.kind not in (RIVALS, LATE, BLOCKED):
        return None
    if said.kind != RIVALS:
        return Attempt(said.kind, said.value)
    addresses = {row.rpartition(" ")[2].rpartition(":")[0] for row in said.value.split(",")}
    return Attempt(RIVALS, ", ".join(sorted(addresses)))
