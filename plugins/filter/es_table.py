# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_table: format the state of a cluster as a table."""

from __future__ import annotations

import typing as t

from ..module_utils.cluster.gossip.types import ClusterFacts
from ..module_utils.config.plan_types import Plan
from ..module_utils.deploy.reports import overview
from ..plugin_utils.common.deprecation import deprecate_filter

DOCUMENTATION = r"""
name: es_table
version_added: 1.0.0
short_description: Internal - Deprecated - Format the state of a cluster as a table
description:
  - Deprecated, will be removed in 4.0.0. No playbook of this collection uses it.
  - Lists the servers with their states, addresses and lag, then the problems and the commands for further checks.
extends_documentation_fragment: eventstore.cluster.filters
positional: _input, plan
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: The lines of the table.
  type: list
  elements: str
"""


def es_table(gossip: ClusterFacts, plan: Plan) -> list[str]:
    return [line.text for line in overview.format_cluster_table(gossip, plan)]


class FilterModule:
    """The collection's filter es_table."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_table": deprecate_filter(es_table)}
