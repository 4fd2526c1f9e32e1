# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_running_plan: plan the cluster as it runs before a full stop upgrade."""

from __future__ import annotations

import typing as t

from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.deploy.upgrade import encryption
from ..plugin_utils.common.deprecation import deprecate_filter
from .es_plan import es_plan as planned

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_running_plan
version_added: 2.0.0
short_description: Internal - Deprecated - Plan the cluster as it runs before a full stop upgrade
description:
  - Deprecated, will be removed in 4.0.0. No playbook of this collection uses it.
  - Nodes from 20.6 on use other ports than those of 3.x to 5.x, have no managers, and usually use TLS. Until the first
    host is upgraded, the nodes can be reached only with the ports and the protocol of the running version. The same
    is true while a cluster switches TLS on or off.
extends_documentation_fragment:
  - eventstore.cluster.filters.planned
  - eventstore.cluster.filters.hostvars
positional: _input, hostvars
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The plan that tells how to reach the running nodes. That is the input, unless the running nodes differ
    from it in version or TLS.
  type: dict
"""


def es_running_plan(plan: Plan, hostvars: HostVars) -> Plan:
    """Return the plan with the version and the TLS setting of the running nodes."""
    runs = encryption.find_running_protocol(plan, collect_preflight_results(plan["hosts"], hostvars))
    return planned(list(plan["hosts"]), hostvars, runs.get("version", ""), runs.get("tls", "")) if runs else plan


class FilterModule:
    """The collection's filter es_running_plan."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_running_plan": deprecate_filter(es_running_plan)}
