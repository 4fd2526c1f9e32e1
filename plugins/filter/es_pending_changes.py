# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_pending_changes: say which changes of the inventory a playbook refuses."""

from __future__ import annotations

import typing as t

from ..module_utils.common.errors import ProblemFacts
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.deploy.deployed.changes import check_pending_changes
from ..module_utils.deploy.fence.keeping import check_fence

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_pending_changes
version_added: 2.3.0
short_description: Internal - Say which changes of the inventory a playbook refuses
description:
  - Compares the plan with what M(eventstore.cluster.es_preflight) returned as C(deployed), and names the playbook that
    finishes each change.
extends_documentation_fragment:
  - eventstore.cluster.filters.planned
  - eventstore.cluster.filters.looks
positional: _input, playbook, hosts, hostvars
options:
  playbook:
    description: The playbook of this collection that runs, such as V(stop).
    type: str
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The problems, as P(eventstore.cluster.es_problems#filter) takes them.
  type: list
  elements: dict
"""


def es_pending_changes(plan: Plan, playbook: str, hosts: t.Sequence[str], hostvars: HostVars) -> list[ProblemFacts]:
    """Return the problems of the changes that are pending on these hosts, and that the playbook refuses."""
    looks = collect_preflight_results(hosts, hostvars)
    return [
        problem.facts()
        for problem in check_fence(playbook, plan, looks) or check_pending_changes(playbook, plan, looks)
    ]


class FilterModule:
    """The collection's filter es_pending_changes."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_pending_changes": es_pending_changes}
