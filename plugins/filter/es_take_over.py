# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_take_over: plan how to take over a cluster from the vendor's package."""

from __future__ import annotations

import typing as t

from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.plan import take_over

Hosts = t.Sequence[str]
HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_take_over
version_added: 2.1.0
short_description: Internal - Plan how to take over a cluster from the vendor's package
description:
  - Compares the running nodes with the plan, and lists all reasons at once why they cannot be taken over.
  - Puts the hosts in order. One that an interrupted run left stopped comes first, the leader's last.
  - Also reads C(take_over_found), what M(eventstore.cluster.es_servers) returned for each host.
extends_documentation_fragment:
  - eventstore.cluster.filters.planned
  - eventstore.cluster.filters.looks
positional: _input, hosts, hostvars
options:
  gossip:
    description: The fact C(es_gossip).
    type: dict
    required: true
  changes:
    description: The name of the cluster, typed by the operator to accept that options change.
    type: str
    default: ""
  stop:
    description: The name of the cluster, typed by the operator to allow the stop of its only node.
    type: str
    default: ""
  back:
    description: The name of the cluster, typed by the operator to return the nodes to the package.
    type: str
    default: ""
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description:
    - C(problems), as P(eventstore.cluster.es_problems#filter) takes them; C(order), the hosts to take over;
      C(lines), what happens to each node.
    - C(turns), for each host C(replaces), which maps its new services to those that have run the nodes so far, and
      C(copy_of), the directory of the program.
  type: dict
"""


def es_take_over(
    plan: Plan,
    hosts: Hosts,
    hostvars: HostVars,
    gossip: t.Mapping[str, t.Any],
    changes: object = "",
    stop: object = "",
    back: object = "",
) -> dict[str, t.Any]:
    found = {host: {**hostvars[host]["take_over_found"], "look": hostvars[host]["preflight_look"]} for host in hosts}
    return take_over.take_over(plan, found, gossip, changes=str(changes), stop=str(stop), back=str(back))


class FilterModule:
    """The collection's filter es_take_over."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_take_over": es_take_over}
