# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_restore_tasks: divide the steps of a restore among tasks."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import schedule

DOCUMENTATION = r"""
name: es_restore_tasks
version_added: 2.5.0
short_description: Internal - List the tasks of a restore
description:
  - Private to the playbooks C(eventstore.cluster.restore) and C(clone). It may change in any release.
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
    description: On how many hosts Ansible works at the same time.
    type: int
    required: true
  only_plans:
    description: Whether the tasks end with the plan.
    type: bool
    required: true
"""

EXAMPLES = r"""
tasks: "{{ ansible_play_batch | eventstore.cluster.es_restore_tasks([], ansible_forks, ansible_check_mode) }}"
"""

RETURN = r"""
_value:
  description: For each task, its C(file) in C(playbooks/tasks), its C(name) and its C(steps).
  type: list
  elements: dict
"""


def es_restore_tasks(
    hosts: t.Sequence[str], others: t.Sequence[str], forks: int, only_plans: bool
) -> list[schedule.Task]:
    """Return the tasks in their order."""
    return schedule.list_tasks(only_plans=only_plans, is_limited=bool(others), has_all_forks=int(forks) >= len(hosts))


class FilterModule:
    """The collection's filter es_restore_tasks."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_restore_tasks": es_restore_tasks}
