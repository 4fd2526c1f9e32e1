# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""A node that an operation has stopped stays stopped until that operation ends.

``CONFIG.hold`` next to the node's configuration names the operation and who runs it. While the file is there, no boot,
no manager and no other playbook starts the node.
"""

from __future__ import annotations

import contextlib
import json
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.errors import FormatError, Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.service.definition import read_if_exists, write
from ansible_collections.eventstore.cluster.plugins.module_utils.untrusted_input import parse_json

SUFFIX = ".hold"
HELD = "held"


class Hold(t.NamedTuple):
    """The hold of a node. ``operation``: the playbook. ``owner``: user@controller:pid:machine. ``since``: in UTC."""

    operation: str
    owner: str
    since: str


def path_of(config: str) -> Path:
    return Path(f"{config}{SUFFIX}")


def read(config: str) -> Hold | None:
    """Read the hold of a node; None if it has none. A damaged file holds it, too."""
    text = read_if_exists(path_of(config))
    if text is None:
        return None
    with contextlib.suppress(FormatError, KeyError, TypeError):
        content = parse_json(text)
        return Hold(*(str(content[name]) for name in Hold._fields))
    return Hold("unknown", "unknown", "unknown")


def acquire(config: str, operation: str, owner: str) -> None:
    """Hold a node for an operation."""
    hold = Hold(operation, owner, time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime()))
    write(path_of(config), json.dumps(hold._asdict()) + "\n", 0o644)


def release(config: str) -> None:
    """Let the node be started again."""
    path_of(config).unlink(missing_ok=True)


def explain(hold: Hold, node: str, *, is_running: bool = False) -> Problem:
    """Say who holds a node, and how it starts again. ``node``: machine/name, where the machine is known."""
    machine = node.partition("/")[0] if "/" in node else "<host>"
    text = f"it is held by playbook {hold.operation} of {hold.owner} since {hold.since}"
    if is_running:
        return Problem(HELD, f"{text}, which still runs", "Wait for that run to finish", node)
    return Problem(
        HELD,
        text,
        f"Wait for that run to finish. If it was killed, run playbook eventstore.cluster.{hold.operation} again; or, "
        f"to abandon it, run playbook eventstore.cluster.start with -e release_hold={machine}",
        node,
    )


def find_problems(
    nodes: t.Mapping[str, t.Mapping[str, t.Any]],
    *,
    operation: str = "",
    released: t.Container[str] = (),
    is_running: t.Callable[[str], bool] = lambda _owner: False,
) -> list[Problem]:
    """Find the holds in the way of a playbook. ``nodes``: as es_preflight has seen them.

    The same ``operation`` continues the work of a killed run, but not of one whose owner ``is_running``. ``released``:
    the machines that the operator has named.
    """
    problems = []
    for name, node in nodes.items():
        if node.get("hold") and name.partition("/")[0] not in released:
            hold = Hold(**node["hold"])
            runs = is_running(hold.owner)
            if runs or hold.operation != operation:
                problems.append(explain(hold, name, is_running=runs))
    return problems


__all__ = ["HELD", "Hold", "acquire", "explain", "find_problems", "path_of", "read", "release"]
