#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_firewall
short_description: Internal - Open the ports of a host's servers in the Windows firewall
version_added: 2.2.0
description:
  - Keeps two rules. C(NAME-peers) opens all ports to the other hosts of the cluster, and C(NAME-clients) opens the
    ports for clients to C(eventstore_firewall_clients). C(NAME) is C(eventstore_service_name).
  - Reads the plan from the variable C(preflight_plan). Does nothing without C(eventstore_firewall_clients).
  - A port that the plan no longer has stays open while a process listens on it.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  platform: {platforms: windows}
options:
  state:
    description: Whether the rules exist.
    type: str
    choices: [present, absent]
    default: present
notes:
  - Not tested on Windows itself, but with Ansible's Windows connections against a simulated host.
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
commands:
  description: The commands that changed a rule, or would have in check mode.
  returned: changed
  type: list
  elements: str
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    module.fail_json(msg="es_firewall: not on this platform. Run the task on Windows hosts only.")


if __name__ == "__main__":
    main()
