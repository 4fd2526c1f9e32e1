#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_step."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_step
short_description: Internal - Run one step of a playbook of this collection
version_added: 3.0.0
description:
  - Runs a function of C(plugins/plugin_utils/steps) on the controller. The other options are its keyword arguments.
  - Steps can change in any release. Do not use them in your own playbooks.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  platform: {platforms: [linux, windows]}
options:
  run:
    description: The file and the function, such as V(verify.scan).
    type: str
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = ""
