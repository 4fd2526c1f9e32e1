# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_upgrade_check: check whether an upgrade may begin."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..module_utils.cluster.gossip.types import ClusterFacts
from ..module_utils.common.playbooks.options import NAMES
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.deploy.upgrade import refusals
from ..plugin_utils.common.command_line import read_command_line
from ..plugin_utils.common.playbook_options import Given, list_typed

Hosts = t.Sequence[str]
HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_upgrade_check
version_added: 2.0.0
short_description: Internal - Check whether an upgrade may begin
description:
  - Plans the route to the version of the plan, as P(eventstore.cluster.es_upgrade_plan#filter) does. Says why the first
    hop may not begin now, because of the cluster, the hosts, or what the operator has yet to confirm.
extends_documentation_fragment:
  - eventstore.cluster.filters
  - eventstore.cluster.filters.looks
positional: _input, plan, hosts, hostvars
options:
  hosts:
    description: The reachable hosts, C(ansible_play_hosts).
  stop_all:
    description: Whether the play stops all nodes.
    type: bool
    default: false
  accept:
    description: The target version, typed by an operator who has read what the upgrade involves.
    type: str
    default: ""
  stop_cluster:
    description: The name of the cluster, typed by an operator who wants all nodes to stop.
    type: str
    default: ""
  check:
    description: Whether the play runs in check mode, C(ansible_check_mode).
    type: bool
    default: false
  abandon:
    description: The version of a half-done rolling upgrade, typed by an operator who wants its nodes to go back.
    type: str
    default: ""
    version_added: 2.3.0
  pause:
    description: Whether the upgrade is to end before the last node of the old version stops.
    type: bool
    default: false
    version_added: 2.7.0
  start:
    description: As for P(eventstore.cluster.es_upgrade_plan#filter).
    type: str
    default: ""
  shortest:
    description: As for P(eventstore.cluster.es_upgrade_plan#filter).
    type: bool
    default: false
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: C(hop), the next hop as in P(eventstore.cluster.es_upgrade_plan#filter), empty if all nodes run the
    version; C(lines), the route; and C(refusal), why the hop may not begin, or an empty string.
  type: dict
"""


def es_upgrade_check(
    gossip: ClusterFacts, plan: Plan, hosts: Hosts, hostvars: HostVars, **asked: t.Any
) -> dict[str, t.Any]:
    """Tell whether the next hop may begin."""
    request = refusals.Asked(**asked, is_limited=bool(read_command_line().limit))
    given = {
        name: hostvars[host].get(name) for host in hosts[:1] for name in read_command_line().names if name in NAMES
    }
    # A wrapper playbook or a role passes these without -e.
    given |= {f"upgrade_{name}": value for name, value in asked.items()}
    given |= {"upgrade_from": request.start, "stop_cluster": request.stop_cluster}
    typed = list_typed(request.playbook, Given(given.get, passed=()))
    if request.abandon:
        typed = {"eventstore_version": plan["version"], **typed}
    return refusals.check(gossip, plan, collect_preflight_results(hosts, hostvars), replace(request, typed=typed))


class FilterModule:
    """The collection's filter es_upgrade_check."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_upgrade_check": es_upgrade_check}
