# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_machine_problems: say why nothing may be changed on the machines of a cluster."""

from __future__ import annotations

import typing as t

from ..module_utils.common.errors import ProblemFacts
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.deploy.reports.machine_problems import find_machine_problems

Hosts = t.Sequence[str]
HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_machine_problems
version_added: 2.0.0
short_description: Internal - Say why nothing may be changed on the hosts of a cluster
description:
  - Collects what M(eventstore.cluster.es_preflight) found on the hosts, including peers in the play that could not
    be reached.
  - Reports a missing or unknown version if no host has run one yet.
  - Reports nodes that run another version than planned, or use TLS where the plan does not or the other way round, and
    nodes whose ClusterSize does not allow them to start next to the running ones.
  - Reports nodes without data that could outvote the others, and changed options that all running nodes must get
    together.
  - Reports two databases under one cluster name if any of their nodes is stopped.
extends_documentation_fragment:
  - eventstore.cluster.filters
  - eventstore.cluster.filters.looks
positional: _input, plan, hosts, hostvars
options:
  last_version:
    description: A version that the operator says the nodes may have run last. It is then not reported.
    type: str
    default: ""
  other_version:
    description: Whether nodes may run another version or change TLS, as during an upgrade.
    type: bool
    default: false
  only_version:
    description: Whether to check only what makes a start unsafe, which is the version and the cluster size.
    type: bool
    default: false
  accepted:
    description: A version unknown to this collection that the operator wants to deploy anyway.
    type: str
    default: ""
    version_added: 2.1.0
  new_cluster:
    description: The name of the cluster, typed by the operator to start it from scratch with empty nodes. Nodes that
      return later lose their data.
    type: str
    default: ""
    version_added: 2.1.0
  playbook:
    description: The playbook of this collection that runs, such as V(restore). Changes of the inventory that it does
      not make are reported, as by P(eventstore.cluster.es_pending_changes#filter).
    type: str
    default: ""
    version_added: 2.3.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The problems, as P(eventstore.cluster.es_problems#filter) takes them.
  type: list
  elements: dict
"""


def es_machine_problems(
    gossip: t.Mapping[str, t.Any],
    plan: Plan,
    hosts: Hosts,
    hostvars: HostVars,
    last_version: object = "",
    other_version: bool = False,
    only_version: bool = False,
    accepted: str = "",
    new_cluster: object = "",
    playbook: str = "",
) -> list[ProblemFacts]:
    """Return the problems that forbid a change of the machines."""
    looks = collect_preflight_results(hosts, hostvars)
    return find_machine_problems(
        gossip,
        plan,
        looks,
        last_version=last_version,
        other_version=other_version,
        only_version=only_version,
        accepted=accepted,
        new_cluster=new_cluster,
        playbook=playbook,
    )


class FilterModule:
    """The collection's filter es_machine_problems."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_machine_problems": es_machine_problems}
