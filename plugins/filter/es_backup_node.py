# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_backup_node: choose the node to back up."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display

from ..module_utils.cluster.gossip.types import ClusterFacts
from ..module_utils.common.errors import EventStoreError
from ..module_utils.recovery.backup.source_node import choose_next
from ..module_utils.recovery.backup.source_reasons import list_reasons
from ..plugin_utils.common.terminal import show

Hosts = t.Sequence[str]

DOCUMENTATION = r"""
name: es_backup_node
version_added: 2.0.0
short_description: Internal - Choose the node to back up
description:
  - Chooses a node that is in sync, and the leader only if no other node is. The choice stays the same from one backup
    to the next, so that M(eventstore.cluster.es_backup) can link unchanged files to the previous backup.
positional: _input, hosts
options:
  explain:
    description: Whether to return a dictionary with C(name) and C(refusal), one of which is empty, and never to fail.
    type: bool
    default: false
    version_added: 2.1.0
  tried:
    description: The nodes that gave no backup, each with whether it is corrupt. With O(explain), the result then also
      has C(is_last), which says that no other node is left to try.
    type: dict
    version_added: 2.4.0
  stored:
    description: The names of the backups in the repository. The node of the newest one is chosen even if it leads.
    type: list
    elements: str
    version_added: 2.6.0
  _input:
    description: The fact C(es_gossip).
    type: dict
    required: true
  hosts:
    description: The hosts to choose from.
    type: list
    elements: str
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The name of the node in the plan, such as V(node2/database).
  type: str
"""


def es_backup_node(
    gossip: ClusterFacts,
    hosts: Hosts,
    explain: bool = False,
    tried: t.Mapping[str, bool] | None = None,
    stored: t.Sequence[str] = (),
) -> str | dict[str, t.Any]:
    """Return the node to back up; AnsibleFilterError if none is in sync, unless the caller wants to ``explain``."""
    try:
        name, is_last = choose_next(gossip, hosts, tried or {}, stored)
    except EventStoreError as error:
        if explain:
            return {"name": "", "refusal": str(error)}
        raise AnsibleFilterError(str(error)) from None
    if tried is not None and Display().verbosity:  # the playbooks give it when they choose, and not when they only look
        for line in list_reasons(gossip, hosts, name, tried, stored):
            show(line)
    return {"name": name, "refusal": "", **({} if tried is None else {"is_last": is_last})} if explain else name


class FilterModule:
    """The collection's filter es_backup_node."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_backup_node": es_backup_node}
