# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_recovery: decide in which order to start a cluster without quorum."""

from __future__ import annotations

import typing as t

from ..module_utils.cluster.gossip.types import ClusterFacts
from ..module_utils.common.playbooks.hosts import parse_hosts
from ..module_utils.config.plan_types import Plan
from ..module_utils.database.identity import index_seen_nodes
from ..module_utils.deploy.checks.all_machines import collect_preflight_results
from ..module_utils.deploy.deployed.types import index_own_nodes
from ..module_utils.deploy.plan.lost import list_lost
from ..module_utils.deploy.reports import recovery

DOCUMENTATION = r"""
name: es_recovery
version_added: 1.0.0
short_description: Internal - Decide in which order to start a cluster without quorum
description:
  - Orders the hosts by how far their logs go, the furthest first. Reports a problem if an acknowledged write could
    be lost because no majority of the nodes has data.
extends_documentation_fragment: eventstore.cluster.filters
positional: _input, plan, results, hostvars
options:
  results:
    description: For each reachable host, the results of M(ansible.builtin.slurp) in a loop over pairs of a node's
      name and a file's name, V(epoch.chk) or V(writer.chk). The result for a missing file has no C(content).
    type: dict
    required: true
  hostvars:
    description: The variables of the hosts, C(hostvars). On Windows, M(eventstore.cluster.es_preflight) has read the
      checkpoints, and they are taken from there.
    type: dict
    version_added: 2.1.0
  asked:
    description: The hosts of the play, reachable or not. No advice gives up the data of other hosts, unless they were
      declared lost. By default, all hosts.
    type: list
    elements: str
    version_added: 2.6.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description:
    - C(order), the hosts to start until the cluster has quorum; C(last), those to start afterwards; and C(lines),
      which explain this.
    - C(corrupt), if there are corrupt nodes, with the way to repair each.
    - C(problems), as P(eventstore.cluster.es_problems#filter) takes them. Start no host if there are any.
  type: dict
"""


def es_recovery(
    gossip: ClusterFacts,
    plan: Plan,
    results: t.Mapping[str, t.Sequence[t.Mapping[str, t.Any]]],
    hostvars: t.Mapping[str, t.Mapping[str, t.Any]] | None = None,
    asked: t.Sequence[str] | None = None,
) -> dict[str, t.Any]:
    """Choose the machines to start in a cluster without quorum. ``results``: the checkpoints of each machine."""
    checkpoints: dict[str, dict[str, dict[str, str]]] = {}
    for host, read in results.items():
        for result in read:
            node, file = result["item"]
            checkpoints.setdefault(str(host), {}).setdefault(str(node), {})[str(file)] = str(result.get("content", ""))
    looks = collect_preflight_results(results, hostvars) if hostvars else {}
    for host, look in looks.items():
        for seen in look["nodes"]:
            for name, content in seen.get("checkpoints", {}).items():
                checkpoints.setdefault(host, {}).setdefault(str(seen["name"]), {})[str(name)] = str(content or "")
    replicas = [name for name, node in index_own_nodes(looks).items() if node["role"] not in (None, "voting")]
    corrupt, numbers = {}, {}
    for host in looks:
        for node in (hostvars or {})[host].get("__recover_files", {}).get("nodes", ()):
            if node.get("corruption"):
                corrupt[f"{host}/{node['name']}"] = node["corruption"]
            numbers[f"{host}/{node['name']}"] = node.get("epoch_number")
    given_up = [host for host in looks if host in parse_hosts((hostvars or {})[host].get("start_empty"))]
    emptied = [name for name, node in index_seen_nodes(looks).items() if node.get("is_data_missing")]
    excluded = [] if asked is None else _list_excluded(plan, asked)
    return recovery.plan_recovery(
        gossip,
        plan,
        checkpoints,
        replicas,
        corrupt,
        given_up,
        excluded=excluded,
        emptied=emptied,
        epoch_numbers=numbers,
    )


def _list_excluded(plan: Plan, asked: t.Sequence[str]) -> list[str]:
    covered = {*asked, *list_lost(plan)}
    return [host for host, machine in plan["hosts"].items() if machine["nodes"] and host not in covered]


class FilterModule:
    """The collection's filter es_recovery."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_recovery": es_recovery}
