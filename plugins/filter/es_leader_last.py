# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_leader_last: order the hosts of a play."""

from __future__ import annotations

import typing as t

from ..module_utils.cluster.gossip.types import get_gossip
from ..module_utils.deploy.plan.waits import list_late_nodes

DOCUMENTATION = r"""
name: es_leader_last
version_added: 2.2.0
short_description: Internal - Order the hosts of a play, the leader's host last
description:
  - Makes the C(hosts) of a play from the name of a group. The play has the same hosts as with the name alone.
  - Reads the leader from the fact C(es_gossip) of an earlier play. Without it, the order is that of the inventory.
  - Hosts whose nodes are not in sync come first.
positional: _input, groups, hostvars
options:
  _input:
    description: The group with the hosts of one cluster.
    type: str
    required: true
  groups:
    description: The groups of the inventory, C(groups).
    type: dict
    required: true
  hostvars:
    description: The variables of all hosts, C(hostvars). With C(--list-hosts) and C(--syntax-check) Ansible has
      none, so give it a default.
    type: dict
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: Host patterns. The hosts without the leader come first, and then the group, which adds the rest.
  type: list
  elements: str
"""


def es_leader_last(
    group: str, groups: t.Mapping[str, t.Sequence[str]], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]
) -> list[str]:
    """Return host patterns that match the machines of the group, the leader's last."""
    machines = [host for host in groups.get(group, ()) if host in hostvars]
    for machine in machines:
        gossip = get_gossip(hostvars[machine])
        if leader := gossip.get("master"):
            # No other host can be stopped before those whose nodes are not in sync.
            late = {member["host"] for member in list_late_nodes(gossip, machines)}
            others = [host for host in machines if host != leader.get("host")]
            return [*sorted(others, key=lambda host: host not in late), group]
    return [group]


class FilterModule:
    """The collection's filter es_leader_last."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_leader_last": es_leader_last}
