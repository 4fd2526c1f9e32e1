# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_upgrade_status: report the state of each machine in an interrupted upgrade."""

from __future__ import annotations

import typing as t

from ..module_utils.cluster.gossip.types import ClusterFacts
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.deploy.upgrade import status

Hosts = t.Sequence[str]
HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_upgrade_status
version_added: 2.0.0
short_description: Internal - Report the state of each host in an interrupted upgrade
description:
  - Says whether an upgrade can continue. If it cannot, reports which version each host runs or last ran, which
    command to run next, and whether the upgrade can be rolled back.
  - Also reads C(upgrade_failure), why a host has failed.
extends_documentation_fragment:
  - eventstore.cluster.filters
  - eventstore.cluster.filters.looks
positional: _input, plan, hop, hosts, hostvars
options:
  hop:
    description: The current hop from P(eventstore.cluster.es_upgrade_plan#filter), empty if there is none.
    type: dict
    required: true
  hosts:
    description: The reachable hosts, C(ansible_play_hosts).
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description:
    - C(problems), why the upgrade cannot continue, and C(left_out), why it cannot continue with these hosts only;
      each is empty if it can.
    - C(lines), the state of each host and the next command.
    - C(running), the nodes that answer with the new version; C(upgrading), the hosts of the hop; C(stopped), the
      hosts without a running service; C(first), the hosts that start the version before the others; and C(begun),
      whether a full stop was interrupted.
  type: dict
"""


def es_upgrade_status(
    gossip: ClusterFacts, plan: Plan, hop: t.Mapping[str, t.Any], hosts: Hosts, hostvars: HostVars
) -> dict[str, t.Any]:
    failures = {host: hostvars[host]["upgrade_failure"] for host in hosts if "upgrade_failure" in hostvars[host]}
    return status.report_upgrade_status(gossip, plan, hop, collect_preflight_results(hosts, hostvars), failures)


class FilterModule:
    """The collection's filter es_upgrade_status."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_upgrade_status": es_upgrade_status}
