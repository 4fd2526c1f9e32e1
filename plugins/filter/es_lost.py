# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_lost: add the machines that the operator declares lost to the plan."""

from __future__ import annotations

import typing as t

from ..module_utils.common.errors import Problem
from ..module_utils.common.playbooks.hosts import parse_hosts
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.plan import lost
from ..plugin_utils.common.playbook_options import Given, list_typed

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_lost
version_added: 2.3.0
short_description: Internal - Add the hosts that the operator declares lost to the plan
description:
  - Reads the variable C(lost), and what the hosts have answered, registered as C(check_probe).
  - Refuses unknown names, a lost host whose node runs or could start, a lost majority, and a host that is silent
    and not declared lost.
extends_documentation_fragment:
  - eventstore.cluster.filters.planned
  - eventstore.cluster.filters.hostvars
positional: _input, hostvars, playbook, members, hosts
options:
  playbook:
    description: The name of a playbook of this collection, such as V(restore).
    type: str
    required: true
  members:
    description: The C(members) of the fact C(es_gossip).
    type: list
    elements: dict
    required: true
  hosts:
    description: The hosts of the play, C(ansible_play_hosts_all).
    type: list
    elements: str
    required: true
  declared:
    description: The hosts that are declared lost, instead of the variable C(lost).
    type: list
    elements: str
    version_added: 2.4.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The plan with C(lost), the hosts to leave out; or with the refusal as its only problem, and
    C(may_pass) if newer gossip can end that.
  type: dict
"""


def es_lost(
    plan: Plan,
    hostvars: HostVars,
    playbook: str,
    members: t.Sequence[t.Any],
    hosts: t.Sequence[str],
    declared: t.Sequence[str] | None = None,
) -> dict[str, t.Any]:
    """Return the plan with its lost machines, or with a refusal."""
    given = hostvars[next(iter(plan["hosts"]))]
    typed = list_typed(str(playbook), Given(given.get, passed=()))
    names = parse_hosts(given.get(lost.LOST) if declared is None else declared)
    request = lost.Request(str(playbook), names, typed, list(hosts))
    probes = _read_probes(plan, hostvars)
    found = lost.decide(plan, request, probes, members)
    if isinstance(found, Problem):
        return {**plan, "problems": [found.facts()], "may_pass": lost.awaits_gossip(plan, request, probes, members)}
    return {**plan, lost.LOST: found}


def _read_probes(plan: Plan, hostvars: HostVars) -> lost.Probes:
    probes = {host: hostvars[host].get("check_probe") or {} for host in plan["hosts"]}
    silent = {host: str(probe["silent"]) for host, probe in probes.items() if probe.get("silent")}
    deployed = [host for host, probe in probes.items() if probe.get("has_node")]
    return lost.Probes(silent, deployed, [host for host, probe in probes.items() if probe.get("runs")])


class FilterModule:
    """The collection's filter es_lost."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_lost": es_lost}
