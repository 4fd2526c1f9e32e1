#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies the data files of the nodes of a machine."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_verify
short_description: Internal - Run a step of the playbook verify_data
version_added: 2.4.0
description:
  - Private to this collection; it may change in any release.
  - Verifies the files of each node, compares the nodes, and stores the result next to their data.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: "Verifies everything, but stores no result."}
  diff_mode: {support: none}
options:
  step:
    description:
      - The step. Each ends on all hosts before the next begins. V(report) runs on the controller.
      - V(read) only returns the stored result, for the check before a node starts empty.
    type: str
    choices: [scan, sample, store, report, read]
    required: true
  rate:
    description: The most MiB to read per second, or V(0) for no limit.
    type: int
    default: 0
  nodes:
    description: The directories of each node and the input of the step. The action plugin sets it.
    type: dict
    default: {}
  report:
    description: A file on the controller to which the step V(report) writes an HTML report, also in check mode.
    type: str
    version_added: 2.5.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
nodes:
  description: The result of the step for each node.
  returned: success
  type: dict
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.database.integrity.background import lower_priority
from ...module_utils.host.module import finish
from ...module_utils.recovery import verify_data

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "step": {"type": "str", "choices": ["scan", "sample", "store", "report", "read"], "required": True},
    "rate": {"type": "int", "default": 0},
    "nodes": {"type": "dict", "default": {}},
    "report": {"type": "str"},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    lower_priority()
    finish(module, lambda: verify_data.run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
