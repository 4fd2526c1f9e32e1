# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_hosts: the hosts of a play. The keyword ``hosts`` cannot call a step."""

from __future__ import annotations

import typing as t

from jinja2 import pass_context

from ..module_utils.cluster.gossip.types import get_gossip
from ..module_utils.deploy.plan.lost import list_lost
from ..module_utils.deploy.plan.waits import list_late_nodes
from ..plugin_utils.common.remote.logins import read_all_hosts
from ..plugin_utils.deploy import agenda
from ..plugin_utils.service import schedule

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

DOCUMENTATION = r"""
name: es_hosts
version_added: 3.0.0
short_description: Internal - Choose and order the hosts of a play
description:
  - Makes the C(hosts) of a play from the name of a group, without the hosts that the operator has declared lost.
  - A play gets no hosts if playbook C(apply) has imported it, and its playbook is not due.
  - Private to this collection. It may change in any release.
positional: _input, hostvars
options:
  _input:
    description: The group with the hosts of one cluster.
    type: str
    required: true
  hostvars:
    description: The variables of all hosts, C(hostvars). With C(--list-hosts) and C(--syntax-check) Ansible has
      none, so give it a default.
    type: dict
    required: true
  for_turns:
    description:
      - Whether the hosts take turns. Those whose nodes are not in sync then come first, and the leader's comes last.
      - If no host has a turn left, the play gets no hosts.
    type: bool
    default: false
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: Host patterns.
  type: list
  elements: str
"""


def es_hosts(group: str, hostvars: HostVars, *, for_turns: bool = False) -> list[str]:
    """Return host patterns. A play for turns also has the hosts that need none, because its summary names them."""
    lost = list_lost(_find_variable(hostvars, "preflight_plan"))
    members = _find_variable(hostvars, "groups").get(group, ()) if for_turns else ()
    if members and not schedule.list_waiting(members):
        return ["!all"]
    return [*_list_before_leader(members, hostvars), group, *(f"!{host}" for host in lost)]


@pass_context
def _choose_if_due(context: t.Any, group: str, hostvars: HostVars, *, for_turns: bool = False) -> list[str]:
    """Do as ``es_hosts``, unless playbook apply skips the play. Nothing else skips one so cheaply."""
    part = agenda.find_part(context)
    if part and agenda.is_skipped(part, is_planning="check_playbook" in context):
        return ["!all"]
    return es_hosts(group, hostvars, for_turns=for_turns)


def _find_variable(hostvars: HostVars, name: str) -> t.Any:
    return next(filter(None, (variables.get(name) for _host, variables in read_all_hosts(hostvars))), {})


def _list_before_leader(members: t.Sequence[str], hostvars: HostVars) -> list[str]:
    """List the hosts without the leader, as the fact es_gossip of an earlier play shows them."""
    for member in members:
        gossip = get_gossip(hostvars[member])
        if leader := gossip.get("master"):
            # No other host can be stopped before those whose nodes are not in sync.
            late = {node["host"] for node in list_late_nodes(gossip, members)}
            return sorted((host for host in members if host != leader.get("host")), key=lambda host: host not in late)
    return []


class FilterModule:
    """The collection's filter es_hosts."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_hosts": _choose_if_due}
