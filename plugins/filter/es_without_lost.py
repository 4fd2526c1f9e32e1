# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_without_lost: the hosts of a play, without the machines that are declared lost."""

from __future__ import annotations

import typing as t

from ..module_utils.deploy.plan.lost import list_lost
from ..plugin_utils.common.remote.logins import read_all_hosts

DOCUMENTATION = r"""
name: es_without_lost
version_added: 2.3.0
short_description: Internal - Leave the lost hosts out of a play
description:
  - Reads the lost hosts from the plan of the first play, C(preflight_plan).
positional: _input, hostvars
options:
  _input:
    description: The group with the hosts of one cluster, or a list of host patterns.
    type: raw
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
  description: Host patterns.
  type: list
  elements: str
"""


def es_without_lost(hosts: str | t.Sequence[str], hostvars: t.Mapping[str, t.Mapping[str, t.Any]]) -> list[str]:
    """Return host patterns that match these hosts, except for the lost machines."""
    plans = (variables.get("preflight_plan") for _host, variables in read_all_hosts(hostvars))
    lost = list_lost(next(filter(None, plans), {}))
    return [*([hosts] if isinstance(hosts, str) else hosts), *(f"!{host}" for host in lost)]


class FilterModule:
    """The collection's filter es_without_lost."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_without_lost": es_without_lost}
