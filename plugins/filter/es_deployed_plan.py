# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_deployed_plan: take the directories, addresses and roles of a plan from the machines."""

from __future__ import annotations

import typing as t

from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.deploy.deployed.following import follow_record

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_deployed_plan
version_added: 2.3.0
short_description: Internal - Take the directories, addresses and roles of a plan from the hosts
description:
  - Lets a playbook start and stop the nodes as they are deployed, while the inventory has changes for later.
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
  description: The plan. If it differs from the input, it has the key C(deployed_for). Write no file from it.
  type: dict
"""


def es_deployed_plan(plan: Plan, playbook: str, hosts: t.Sequence[str], hostvars: HostVars) -> Plan:
    """Return the plan as far as the records of these hosts agree, and otherwise what they have."""
    return follow_record(plan, collect_preflight_results(hosts, hostvars), playbook)


class FilterModule:
    """The collection's filter es_deployed_plan."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_deployed_plan": es_deployed_plan}
