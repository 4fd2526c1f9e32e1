#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_migrate
short_description: Internal - Run one step of the migration to a new cluster
version_added: 2.10.0
description:
  - Private to the playbook C(eventstore.cluster.migrate). It may change in any release.
  - Reads the variables C(preflight_plan), C(migrate_old_plan), C(eventstore_migrate_from), the options of that
    playbook, and the passwords and users of both clusters.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: "A dry run has only the steps that change nothing."}
  diff_mode: {support: none}
options:
  step:
    description:
      - V(check) checks the inventory, V(inspect) looks at a host, V(decide) lists the further steps of this run, and
        V(report) returns their result.
      - On a host, the operation on one node that a step needs.
    type: str
    required: true
  request:
    description: The input of the operation on a host, as JSON. The action plugin sets it.
    type: str
    default: "{}"
"""

EXAMPLES = r"""
- name: Decide what this run has to do
  eventstore.cluster.es_migrate:
    step: decide
"""

RETURN = r"""
tasks:
  description: The C(step), the C(name) and the C(hosts) of each further task.
  returned: for O(step=decide)
  type: list
  elements: dict
lines:
  description: What the run has found and done.
  returned: for O(step=report)
  type: list
  elements: str
answer:
  description: The result of an operation, as JSON.
  returned: on a host
  type: str
"""

import json

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.eventstore.cluster.plugins.module_utils.host.payload import compile_once


def main() -> None:
    compile_once()  # several operations fall into the outage
    from ansible_collections.eventstore.cluster.plugins.module_utils.host.module import finish, require_yaml
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import task

    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "required": True},
            "request": {"type": "str", "default": "{}", "no_log": True},
        },
        supports_check_mode=True,
    )
    require_yaml(module)
    request = json.loads(module.params["request"])
    finish(module, lambda: {"answer": json.dumps(task.run(module.params["step"], request))})


if __name__ == "__main__":
    main()
