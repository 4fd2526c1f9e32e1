# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_group_problems: check the inventory group and the hosts of a play."""

from __future__ import annotations

import typing as t

from ..module_utils.common.errors import ProblemFacts
from ..module_utils.deploy.plan.group import check_group

Hosts = t.Sequence[str]

DOCUMENTATION = r"""
name: es_group_problems
version_added: 2.0.0
short_description: Internal - Check the inventory group and the hosts of a play
description:
  - Checks that the group exists and has hosts, and that C(--limit) leaves at least one of them.
positional: _input, group, hosts
options:
  _input:
    description: The groups of the inventory, C(groups).
    type: dict
    required: true
  group:
    description: The group with the hosts of one cluster.
    type: str
    required: true
  hosts:
    description: The hosts of the play, C(ansible_play_hosts_all).
    type: list
    elements: str
    required: true
  only:
    description: Whether to check instead that the play has no host outside the group.
    type: bool
    default: false
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The problems, as P(eventstore.cluster.es_problems#filter) takes them.
  type: list
  elements: dict
"""


def es_group_problems(
    groups: t.Mapping[str, Hosts], group: object, hosts: Hosts, only: bool = False
) -> list[ProblemFacts]:
    return [problem.facts() for problem in check_group(groups, str(group), hosts, only=only)]


class FilterModule:
    """The collection's filter es_group_problems."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_group_problems": es_group_problems}
