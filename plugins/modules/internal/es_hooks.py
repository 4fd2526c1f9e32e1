#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module es_hooks: record on a host that its hooks have begun, or have finished."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_hooks
short_description: Internal - Find the hooks of a host, and record whether they have finished
version_added: 2.7.0
description:
  - Finds the task files of C(eventstore_turn) on the controller, and checks that Ansible can load each of them.
  - If there are C(after) hooks, keeps a marker file on the host until they have succeeded.
options:
  state:
    description: V(checked) reads the marker, V(begun) writes it, and V(finished) clears it of the hooks that ran.
    type: str
    choices: [checked, begun, finished]
    default: checked
  kinds:
    description: The keys of C(eventstore_turn) that the playbook uses.
    type: list
    elements: str
    default: [before, after]
  has_turn:
    description: Whether the playbook is going to restart this host. A bad file that will not run is only a warning.
    type: bool
    default: true
  may_pause:
    description: Whether the playbook may end before this host's turn. Unfinished hooks then cannot wait for it.
    type: bool
    default: false
    version_added: 2.8.0
  after:
    description:
      - For O(state=finished), the files that have run. By default, all hooks count as finished.
      - For O(state=begun), the action plugin sets it.
    type: list
    elements: str
    version_added: 2.8.0
  has_before_failed:
    description: For O(state=begun), records that a C(before) hook has failed.
    type: bool
    default: false
    version_added: 2.8.0
  path:
    description: The marker. The action plugin sets it.
    type: str
  owner:
    description: The name of this run. The action plugin sets it.
    type: str
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: Checks the files and reads the marker.}
  diff_mode: {support: none}
  platform: {platforms: [linux, windows]}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
files:
  description: The absolute paths of the task files, for each of O(kinds).
  returned: unless O(state=finished)
  type: dict
is_unfinished:
  description: Whether this run still has to run the C(after) hooks. False in check mode.
  returned: success
  type: bool
is_in_before:
  description: Whether the marker was written, so that a failure of the C(before) hooks has to be recorded in it.
  returned: if O(state=begun) and there are C(after) hooks
  type: bool
  version_added: 2.8.0
can_defer:
  description: Whether the hooks that an earlier run has left may wait for this host's turn, should they fail now.
  returned: if there are such hooks
  type: bool
  version_added: 2.8.0
remedies:
  description: What to do if the hooks that an earlier run has left fail again.
  returned: if there are such hooks
  type: list
  elements: dict
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.deploy import hook_marker
from ...module_utils.host.module import finish

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "state": {"type": "str", "choices": ["checked", "begun", "finished"], "default": "checked"},
    "kinds": {"type": "list", "elements": "str", "default": ["before", "after"]},
    "has_turn": {"type": "bool", "default": True},
    "may_pause": {"type": "bool", "default": False},
    "after": {"type": "list", "elements": "str"},
    "has_before_failed": {"type": "bool", "default": False},
    "path": {"type": "str"},
    "owner": {"type": "str"},
}


def run(module: AnsibleModule) -> dict[str, t.Any]:
    params = module.params
    state, path = params["state"], params["path"]
    if state == "checked" or module.check_mode:
        marker = hook_marker.read(path)
        return {"changed": False, "marker": marker._asdict() if marker else None}
    if state == "begun":
        hook_marker.write(path, hook_marker.Marker(params["owner"], params["after"], params["has_before_failed"]))
    else:
        hook_marker.remove(path)
    return {"changed": True}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    finish(module, lambda: run(module))


if __name__ == "__main__":
    main()
