# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_services: list the services of one machine."""

from __future__ import annotations

import typing as t

from ..module_utils.config.plan_types import MachinePlan, Plan
from ..module_utils.deploy.plan import services

DOCUMENTATION = r"""
name: es_services
version_added: 2.0.0
short_description: Internal - List the services of one host
description:
  - Turns one host of a plan into options of M(eventstore.cluster.es_service). A manager is one service and starts
    the database nodes of its host. Without a manager, each database node is a service.
options:
  _input:
    description: One of the C(hosts) in the plan from P(eventstore.cluster.es_plan#filter).
    type: dict
    required: true
  plan:
    description: The whole plan. With it, the result has all options that come from the plan, and no C(files).
    type: dict
    version_added: 2.7.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: For each service, the options C(name), C(kind), C(executable), C(config), C(arguments), C(environment)
    and C(writable), and C(files), the configuration files of the service and its nodes.
  type: list
  elements: dict
"""


def es_services(machine: MachinePlan, plan: Plan | None = None) -> list[dict[str, t.Any]]:
    return services.build_service_arguments(plan, machine) if plan else services.build_service_entries(machine)


class FilterModule:
    """The collection's filter es_services."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_services": es_services}
