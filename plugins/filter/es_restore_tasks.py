# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_restore_tasks: list the tasks for a copy of the playbook restore of 2.5.0."""

from __future__ import annotations

import typing as t

from ..module_utils.recovery.restore.steps import schedule
from ..plugin_utils.common.deprecation import deprecate_filter

DOCUMENTATION = r"""
name: es_restore_tasks
version_added: 2.5.0
short_description: Internal - Deprecated - List the tasks of a restore
description:
  - Deprecated, will be removed in 4.0.0. No playbook uses it.
  - Serves copies of the playbooks C(restore) and C(clone) of 2.5.0.
positional: others, forks, only_plans
options:
  _input:
    description: The hosts of the play.
    type: list
    elements: str
    required: true
  others:
    description: The hosts that C(--limit) leaves out.
    type: list
    elements: str
    required: true
  forks:
    description: Has no effect.
    type: int
    required: true
  only_plans:
    description: Whether the tasks end with the plan.
    type: bool
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: For each task, its C(file) in C(playbooks/tasks), its C(name) and its C(steps).
  type: list
  elements: dict
"""


def es_restore_tasks(
    hosts: t.Sequence[str], others: t.Sequence[str], forks: int, only_plans: bool
) -> list[dict[str, object]]:
    """Return a task for each step. One that the run does not need does nothing."""
    del hosts, others, forks
    phases = schedule.PHASES[:-1] if only_plans else schedule.PHASES
    return [phase.describe_task(step) for phase in phases for step in phase.steps]


class FilterModule:
    """The collection's filter es_restore_tasks."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_restore_tasks": deprecate_filter(es_restore_tasks)}
