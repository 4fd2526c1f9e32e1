# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of playbook start."""

from __future__ import annotations

import typing as t

from ...module_utils.common.errors import Playbook, Remedy
from ...module_utils.config.state_types import get_host_state
from ..common.remote import notes
from . import deploy, summary

if t.TYPE_CHECKING:
    from ..common.step import StepResult, Task


def find_staged(task: Task) -> StepResult:
    """Tell whether any host has staged files. Only ``deploy.decide_staged`` can say that they are deployed."""
    looks = (get_host_state(task.variables["hostvars"][host]) for host in task.variables["ansible_play_hosts"])
    return {"is_found": any(look.get("staged_files") for look in looks), "is_deployed": False}


def conclude(task: Task) -> StepResult:
    """Wait for the cluster and show it, with the reason why staged changes were left."""
    lines = []
    if obstacle := notes.recall(deploy.OBSTACLE):
        lines.append(
            f"The staged changes are NOT deployed, because {obstacle}. {Remedy('To deploy them', Playbook('site'))}"
        )
    return summary.finish(task, summary.Ending("quorum", done="started", lines=lines)).to_result()
