# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_outcome: say on which machines a play succeeded."""

from __future__ import annotations

import typing as t

from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.reports import summary

Hosts = t.Sequence[str]

DOCUMENTATION = r"""
name: es_outcome
version_added: 2.0.0
short_description: Internal - Say on which hosts a play succeeded
description:
  - Names the hosts that are done, those that failed or could not be reached, and those that C(--limit) excludes.
extends_documentation_fragment:
  - eventstore.cluster.filters.planned
  - eventstore.cluster.filters.play
positional: _input, done, hosts, left
options:
  done:
    description: What the play has done, such as V(deployed).
    type: str
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: One line for each of these groups that has a host.
  type: list
  elements: str
"""


def es_outcome(plan: Plan, done: object, hosts: Hosts, left: Hosts, check: bool = False) -> list[str]:
    return summary.format_play_outcome(plan, str(done), hosts, left, check=check)


class FilterModule:
    """The collection's filter es_outcome."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_outcome": es_outcome}
