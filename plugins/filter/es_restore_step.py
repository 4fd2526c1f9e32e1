# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

from ..module_utils.common.errors import Problem
from ..module_utils.config.plan_types import Plan
from ..module_utils.database import identity, move_aside
from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.recovery.restore.steps import resumption
from ..plugin_utils.common.deprecation import deprecate_filter

DOCUMENTATION = r"""
name: es_restore_step
version_added: 2.1.0
short_description: Internal - Deprecated - Decide whether a restore begins, continues or was done before
description:
  - Deprecated, will be removed in 4.0.0. No playbook uses it.
  - Reads what M(eventstore.cluster.es_preflight) has found on all hosts, registered as C(preflight_look).
positional: _input, hostvars, backup
options:
  _input:
    description: The plan of the cluster.
    type: dict
    required: true
  hostvars:
    description: The variable C(hostvars).
    type: dict
    required: true
  backup:
    description: The name of the backup, as the operator has typed it.
    type: str
    required: true
  again:
    description: The name of the cluster, typed by the operator to restore the same backup once more.
    type: str
    default: ""
  until:
    description: The point at which the restored log ends, as the operator has typed it.
    type: str
    default: ""
    version_added: 2.3.0
  clone:
    description: Whether the nodes get a copy of the backup that differs in each run.
    type: bool
    default: false
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: C(history), the name of the restore; C(is_put), whether all nodes have its backup already; C(problems).
  type: dict
"""


def es_restore_step(
    plan: Plan,
    hostvars: t.Mapping[str, t.Any],
    backup: object,
    again: object = "",
    clone: bool = False,
    until: object = "",
) -> dict[str, t.Any]:
    """Decide what a run of playbook restore does."""
    name = plan["cluster_name"]
    if str(again) not in ("", name):
        text = f"restore_again is {again}, but the cluster is {name}"
        return _refuse(Problem("restored-before", text, "Nothing was restored"))
    nodes = identity.index_seen_nodes(collect_preflight_results(plan["hosts"], hostvars))
    target, now = resumption.name_point(str(backup), str(until)), move_aside.now()
    found = resumption.choose_restore_name(nodes, target, now, again=bool(again), is_clone=clone, cluster=name)
    if isinstance(found, Problem):
        return _refuse(found)
    return {"history": found, "is_put": resumption.has_replaced_all_data(nodes, found), "problems": []}


def _refuse(problem: Problem) -> dict[str, t.Any]:
    return {"history": "", "is_put": False, "problems": [problem.facts()]}


class FilterModule:
    """The collection's filter es_restore_step."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_restore_step": deprecate_filter(es_restore_step)}
