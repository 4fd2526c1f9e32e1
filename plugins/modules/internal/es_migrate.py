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
      - V(check) checks the inventory, V(inspect) looks at a host, V(decide) lists the further steps of this run,
        V(review) tells whether they need a rollback, and V(report) returns their result.
    type: str
  call:
    description: A function to run on the host, with its arguments. The action plugin sets it.
    type: str
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
needs_rollback:
  description: Whether a step of the outage has failed.
  returned: for O(step=review)
  type: bool
tasks:
  description: The C(step), the C(name) and the C(hosts) of each further task. A C(guarded) one does not end the run.
  returned: for O(step=decide)
  type: list
  elements: dict
lines:
  description: What the run has found and done.
  returned: for O(step=report)
  type: list
  elements: str
answer:
  description: The result of O(call).
  returned: on a host
  type: str
"""

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.host.payload import compile_once


def main() -> None:
    compile_once()  # several calls fall into the outage
    from ...module_utils.common import meter
    from ...module_utils.host import calls
    from ...module_utils.host.module import finish, require_yaml

    module = AnsibleModule(
        argument_spec={"step": {"type": "str"}, "call": {"type": "str", "no_log": True}}, supports_check_mode=True
    )
    require_yaml(module)
    with meter.step("working on the migration"):  # outside a step, the controller would see no progress
        finish(module, lambda: calls.serve(module.params["call"], check_mode=module.check_mode))


def list_called_files() -> tuple[object, ...]:
    """Make Ansible send these files. Each call loads only the one that it needs."""
    from ...module_utils.deploy.upgrade.obstacles import log_checks
    from ...module_utils.recovery.migration import client_settings, later_events, listing, queries, receiver, trial

    return client_settings, later_events, listing, log_checks, queries, receiver, trial


if __name__ == "__main__":
    main()
