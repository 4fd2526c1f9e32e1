#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_drift, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_drift
short_description: Internal - Compare the options of running nodes with the plan
version_added: 2.0.0
description:
  - Asks each node which options it runs with, whether they come from a file, a variable or an argument, and compares
    them with the plan in the variable C(preflight_plan). Changes nothing.
  - Does not compare secrets, which nodes do not show, or sections of plugins.
options:
  user:
    description: A user of the group C($admins), or from 5.0 on C($ops).
    type: str
    default: admin
  password:
    description: The password of O(user). Not needed for nodes that run with C(Insecure).
    type: str
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
  platform: {platforms: all}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
compared:
  description: The nodes that have shown their options.
  returned: success
  type: list
  elements: str
problems:
  description: One for each option of a node that differs. C(hint) says how to apply the planned value.
  returned: success
  type: list
  elements: dict
  sample:
    - code: drift
      text: runs with StatsPeriodSec 30, but the inventory has 60
      hint: Update the inventory to match the node, or apply the inventory's value
      where: node1/database
"""
