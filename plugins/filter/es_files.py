# SPDX-License-Identifier: GPL-3.0-or-later
"""Filter es_files: list the configuration files of one machine."""

from __future__ import annotations

import typing as t

from ..module_utils.deploy.plan import services

DOCUMENTATION = r"""
name: es_files
version_added: 1.0.0
short_description: Internal - List the configuration files of one host
description:
  - Turns one host of a plan into the value of O(eventstore.cluster.es_config#module:files).
positional: _input, suffix, directory
options:
  _input:
    description: One of the C(hosts) in the plan from P(eventstore.cluster.es_plan#filter).
    type: dict
    required: true
  suffix:
    description: A suffix for the names of staged files. The list of nodes that a manager starts is then left out.
    type: str
    default: ""
  directory:
    description: A directory for all files, in place of their own. The list of nodes that a manager starts is then left
      out.
    type: str
    default: ""
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
_value:
  description: C(path), C(kind) and C(options) of each file, and the C(nodes) of a manager.
  type: list
  elements: dict
"""


class FilterModule:
    """The collection's filter es_files."""

    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"es_files": services.build_config_entries}
