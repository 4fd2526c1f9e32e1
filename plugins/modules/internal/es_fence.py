#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_fence
short_description: Internal - Choose, check and record what keeps a lost site out
version_added: 2.3.0
description:
  - Does the steps of playbook C(promote) that concern the fence. Reads the variables C(preflight_plan),
    C(preflight_look), and C(promotion_fence), in which the play registers the result of O(state=decided).
  - The record is the file C(fence.json) in C(eventstore_config_dir). Certificates and configuration follow it.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  platform: {platforms: posix}
options:
  state:
    description:
      - V(decided) chooses the fence for all hosts, or fails with the ways to get one.
      - V(checked) fails if this host's certificates or firewall rules are not fit for it.
      - V(present) writes the record. A host with a node from before the fence must be stopped and held. It fails if
        firewall rules keep out hosts that return.
      - V(reported) returns lines about the fence, and about DNS names that lead to lost hosts.
      - V(read) returns the record of this host, and V(absent) removes it.
    type: str
    choices: [decided, checked, present, reported, read, absent]
    default: present
  lost:
    description: With O(state=decided), the hosts that a new fence is to keep out. Without any, none is made.
    type: list
    elements: str
    default: []
  valid:
    description: With O(state=decided), the hosts whose fence counts. By default those are all.
    type: list
    elements: str
  kind:
    description:
      - The fence that the operator has set up, V(firewall) on the hosts or in the V(network).
      - By default it is another common name or, failing that, another port.
    type: str
    choices: [firewall, network]
  work:
    description: Set by the action plugin.
    type: str
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
fence:
  description:
    - The record, or none. C(kind) is V(name), V(port), V(firewall) or V(network), and C(value) the name or the ports.
    - C(against) maps the lost hosts that have not returned to their addresses. C(time) is that of the promotion.
  returned: success
  type: dict
is_new:
  description: Whether no host has this fence yet.
  returned: O(state=decided)
  type: bool
outside:
  description: The hosts of the play that have a node, and do not have this fence yet.
  returned: O(state=decided)
  type: list
  elements: str
lines:
  description: What the operator must know.
  returned: O(state=reported)
  type: list
  elements: str
"""

import json
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.config.certificates import installed
from ...module_utils.deploy.fence import firewall, record, rules
from ...module_utils.host.module import finish

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "state": {
        "type": "str",
        "choices": ["decided", "checked", "present", "reported", "read", "absent"],
        "default": "present",
    },
    "lost": {"type": "list", "elements": "str", "default": []},
    "valid": {"type": "list", "elements": "str"},
    "kind": {"type": "str", "choices": ["firewall", "network"]},
}


def run(work: dict[str, t.Any], *, check_mode: bool) -> dict[str, t.Any]:
    """Do what the keys of ``work`` ask for: look at rules, peers or a certificate, or read or replace the record."""
    if "addresses" in work:
        listing = firewall.read_rules()
        return {"blocked": {each: rules.count_directions(listing, each) for each in work["addresses"]}}
    if "peers" in work:
        return {"closed": [address for address in work["peers"] if not firewall.is_reached(address)]}
    if "certificate" in work:
        return {"common_name": installed.read_common_name(work["certificate"], work["password"])}
    if "fence" not in work:
        return {"fence": record.read_fence(work["directory"])}
    before, after = record.read_fence_text(work["directory"]), record.format_fence(work["fence"])
    if before != after and not check_mode:
        record.write_fence(work["directory"], work["fence"])
    return {"changed": before != after, "fence": work["fence"], "diff": {"before": before, "after": after}}


def main() -> None:
    spec = {**ARGUMENTS, "work": {"type": "str", "no_log": True}}
    module = AnsibleModule(argument_spec=spec, supports_check_mode=True)
    finish(module, lambda: run(json.loads(module.params["work"]), check_mode=module.check_mode))


if __name__ == "__main__":
    main()
