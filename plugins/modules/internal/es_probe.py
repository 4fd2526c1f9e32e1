#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_probe, which needs no Python on the machine."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_probe
short_description: Internal - Ask whether a host answers, and has a node
version_added: 2.3.0
description:
  - A host that does not answer is a result, and no error. The task needs no Python on the host.
options:
  config:
    description: The configuration file of the node.
    type: str
    required: true
  directory:
    description: The directory of that file. If it cannot be entered, the host may have the file.
    type: str
    required: true
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: Changes nothing.}
  diff_mode: {support: none}
  platform: {platforms: [linux, windows]}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
silent:
  description: The error of the connection; empty if the host answers.
  returned: always
  type: str
has_node:
  description: False if the host is silent, or is known not to have the file.
  returned: always
  type: bool
runs:
  description: True if a process is seen that was started with the file. Only Linux is asked.
  returned: always
  type: bool
"""
