# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook move_leader."""

from __future__ import annotations

import typing as t

from ...module_utils.cluster.gossip.types import get_gossip
from ...module_utils.host.coordination import Note
from ..common import modules
from ..common.action import TaskFailure
from ..common.modules import require_success
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..common.terminal import show

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


class Move(t.NamedTuple):
    """The names of the leaders; ``after`` is empty if not yet known. ``restart``: the host that must restart for it."""

    before: str
    after: str
    restart: str


_MOVE = Note[Move]("move of the leader")


def move(task: Task) -> StepResult:
    """Run es_master with the operator's options."""
    given = read_given(task.variables, task._templar)
    cluster, host, wait_s = task.plan["cluster"], given.read("move_leader_to"), given.read("stop_wait")
    result = require_success(modules.MASTER({"cluster": cluster, "machine": host, "wait": wait_s}).run(task))
    notes.keep(_MOVE, Move(result["before"], result["after"], result["restart"]))
    return result


def conclude(task: Task) -> None:
    """Say which node is the leader. Fail if a restart has not had the effect that was asked for."""
    before, after, restart = notes.need(_MOVE)
    name = task.plan["cluster_name"]
    if before == after:
        show(f"{name}: {before} stays the leader")
    elif task.is_dry_run:
        show(f"{name}: another node would be the leader in place of {before} (check mode)")
    else:
        show(f"{name}: {after or _require_elected(task, restart)} is the leader in place of {before}")


def _require_elected(task: Task, restarted: str) -> str:
    """Return the name of the leader, unless it is on the restarted host, or not on the requested one."""
    leader = get_gossip(task.variables)["master"]
    if leader is None:
        raise TaskFailure("No node is the leader. The problems and their remedies are listed above.")
    wanted = read_given(task.variables, task._templar).read("move_leader_to")
    if restarted and (leader["host"] == restarted or wanted not in (None, leader["host"])):
        raise TaskFailure(
            f"{leader['host']} is leader, because its log was the longest when the old leader exited. Run this again "
            "when there are fewer writes."
        )
    return leader["name"]
