#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_refuse, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_refuse
short_description: Internal - Fail with problems and their remedies
version_added: 2.3.0
description:
  - Fails as M(ansible.builtin.fail) does, and returns the codes and the remedies as data, for a C(rescue).
options:
  msg:
    description: What is refused, and why.
    type: str
    default: ""
  problems:
    description: Problems as modules and filters return them. Each is a line after O(msg).
    type: list
    elements: dict
    default: []
  remedies:
    description: Ways out of O(msg), in the form of RV(remedies). They are added to it as sentences.
    type: list
    elements: dict
    default: []
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  action: {description: The action plugin does all of the work on the controller.}
  check_mode: {details: Fails in check mode too.}
  diff_mode: {support: none}
  platform: {platforms: [linux, windows]}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
codes:
  description: The codes of O(problems).
  returned: always
  type: list
  elements: str
remedies:
  description:
    - The ways out, first those that discard nothing. Each has a C(purpose), C(discards), and C(commands).
    - A command has C(playbook), C(variables) and C(limit); or C(machine) and C(shell); or C(again), C(variables) and
      C(without_limit), for the refused command with these changes.
  returned: if there are any
  type: list
  elements: dict
"""
