#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_repair
short_description: Internal - Run one step of the repair of a node
version_added: 2.4.0
description:
  - Private to the playbook C(eventstore.cluster.repair). It may change in any release.
  - Reads the variables C(preflight_plan), C(preflight_look), C(repair_discard), C(stop_cluster),
    C(eventstore_backup_dir) and C(eventstore_verify_schedule).
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: "A dry run ends after V(plan)."}
  diff_mode: {support: none}
options:
  step:
    description:
      - The step.
      - V(examine) finds the corrupt files of the node. It first finishes an exchange of files that was interrupted.
      - V(plan) shows the repair or refuses it, and creates the staging directory.
      - V(stage) transfers and verifies the new files, while the node runs.
      - V(apply) exchanges the files of the stopped node.
      - V(summarize) returns what this run has repaired. It runs on the controller only.
    type: str
    choices: [examine, plan, stage, apply, summarize]
  node:
    description: The name of the node on its host.
    type: str
  call:
    description: A function to run on the host, with its arguments. The action plugin sets it.
    type: str
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
lines:
  description: Each corrupt file, and how it is repaired.
  returned: for O(step=plan) and O(step=summarize)
  type: list
  elements: str
transferred:
  description: The bytes that were copied to the host.
  returned: for O(step=stage)
  type: int
"""


from ansible.module_utils.basic import AnsibleModule

from ...module_utils.host import calls
from ...module_utils.host.module import finish, require_yaml
from ...module_utils.recovery.repair import task

CALLED = (task,)  # Ansible sends only the files that a module imports


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["examine", "plan", "stage", "apply", "summarize"]},
            "node": {"type": "str"},
            "call": {"type": "str", "no_log": True},  # it lists every chunk, which is too long for the journal
        },
        supports_check_mode=True,
    )
    require_yaml(module)
    finish(module, lambda: calls.serve(module.params["call"], check_mode=module.check_mode))


if __name__ == "__main__":
    main()
