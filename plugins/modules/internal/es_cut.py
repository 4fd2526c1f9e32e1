#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_cut
short_description: Internal - Say what a restore discards, and derive a backup that ends at a point in time
version_added: 2.3.0
description:
  - Does the steps of the playbooks C(eventstore.cluster.restore), C(clone) and C(backups) that read a log.
  - The logs are the backups in O(path) and O(fetch), those of the nodes, and those that restores have put aside.
  - On Windows no log is read, and O(until) is refused.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
options:
  step:
    description:
      - What to do. Only V(derive) and V(remove) change files, and never those of a node.
      - V(survey) says what each log of the host has of O(until), or describes O(backup).
      - V(choose) chooses a log from the surveys in O(registered). Deprecated, will be removed in 4.0.0.
      - V(compare) says what the restore of O(offer) drops of the log in the first directory of O(data).
      - V(list_applied) lists the deletions that O(offer) applies again after O(shared). Private to the playbooks.
      - V(describe) lists the files of O(backup), or of the first intact log in O(offers). Private to the playbooks.
      - V(derive) makes the backup of O(offer) in O(path).
      - V(remove) removes the backups that V(derive) has made for O(target).
      - V(advise) prints what clients must do after the restore. Deprecated, will be removed in 4.0.0.
      - V(list_ends) describes the last events of the logs in O(data) and of their old data. Private to the playbooks.
      - V(find_spans) says to which times the logs of the host reach.
      - V(show_spans) prints the spans in O(registered). Runs on the controller.
      - V(list_stored) lists the backups in O(repository). Private to the playbooks.
      - V(check_stored) does what V(list_stored) does, and checks their files and times. Private to the playbooks.
      - V(check_protection) compares O(repository) with the newest log in O(registered). Private to the playbooks.
      - V(call) runs O(call). Private to the playbooks.
    type: str
    required: true
    choices: [survey, choose, compare, list_applied, describe, derive, remove, advise, find_spans, show_spans,
      list_stored, check_stored, check_protection, list_ends, call]
  call:
    description: Private to the playbooks. A function to run on the host, with its arguments.
    type: str
    version_added: 2.11.0
  cluster:
    description: The name of the cluster whose backups are read.
    type: str
    required: true
  target:
    description: The name of the cluster that is restored. Its nodes' logs are cut only if it is O(cluster).
    type: str
    default: ""
  path:
    description: The directory for backups, as for M(eventstore.cluster.es_backup).
    type: path
    default: /var/backups/eventstore
  fetch:
    description: A directory on the controller with backups.
    type: str
  data:
    description: The C(Db) of each node of the host.
    type: list
    elements: path
    default: []
  until:
    description:
      - A time with a zone, or a position. All that was written before it is kept.
      - From 2.5.0 on, the name of a directory C(before-restore-TIME) means the end of the log that was put aside there.
    type: str
  backup:
    description: The name of a backup. With O(until), only this one is cut.
    type: str
    default: ""
  history:
    description: The name of this restore. Logs that an interrupted run of it has put in place are left out.
    type: str
    default: ""
  settings:
    description: The settings for a host that lacks O(repository), set by the action plugin.
    type: str
    version_added: 2.6.0
  stored:
    description: For V(show_spans), what V(check_stored) has found.
    type: dict
    version_added: 2.6.0
  registered:
    description: The variable in which each host has registered the step before.
    type: str
  offer:
    description: RV(offer) of the step V(choose).
    type: dict
  offers:
    description: Logs of this host that give the same result as O(offer), the best first.
    type: list
    elements: dict
    default: []
    version_added: 2.4.0
  location:
    description: Private to the playbooks. The location that the settings in O(repository) must have.
    type: str
    version_added: 2.5.0
  as_of:
    description: Private to the playbooks. The time at which the versioned bucket of O(repository) is read.
    type: str
    default: ""
    version_added: 2.5.0
  repository:
    description: Private to the playbooks. Names the file with the settings of the backup repository.
    type: path
    version_added: 2.5.0
  shared:
    description: RV(shared) of the step V(compare).
    type: int
  version:
    description: The version of the nodes, for a log that does not say which one wrote it.
    type: str
    default: ""
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
lines:
  description: What the operator is told.
  returned: by the steps V(choose), V(compare), V(advise) and V(show_spans)
  type: list
  elements: str
spans:
  description: The time ranges that can be restored, each with its C(database), and C(after) and C(until) in ticks.
  returned: by the steps V(find_spans) and V(show_spans), except on Windows
  type: list
  elements: dict
  version_added: 2.5.0
offer:
  description: The log to cut, with its C(machine), which is empty for the controller, and what is C(kept) of it.
  returned: by the step V(choose), if the log can be read
  type: dict
longest:
  description: The C(machine) and the C(directory) of the node that has the newest log.
  returned: with RV(offer), if a node has data
  type: dict
shared:
  description: The position up to which the node's log stays as it is. Null if that is not known.
  returned: by the step V(compare)
  type: int
backup:
  description: The name of the derived backup.
  returned: by the step V(derive)
  type: str
  sample: 20261218T140459Z-cut-73418-5e1f00c2-for-orders
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.host import calls
from ...module_utils.host.module import finish
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.restore.staging import blueprint
from ...module_utils.recovery.restore.steps import cut_task
from ...module_utils.recovery.restore.stored import stored_task

STEPS = ["survey", "choose", "compare", "describe", "derive", "remove", "advise", "find_spans", "show_spans"]
STEPS += ["list_applied", "list_stored", "check_stored", "check_protection", "list_ends", "call"]
ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "step": {"type": "str", "required": True, "choices": STEPS},
    "call": {"type": "str"},
    "cluster": {"type": "str", "required": True},
    "target": {"type": "str", "default": ""},
    "path": {"type": "path", "default": store.DIRECTORY},
    "data": {"type": "list", "elements": "path", "default": []},
    "until": {"type": "str"},
    "backup": {"type": "str", "default": ""},
    "offer": {"type": "dict"},
    "offers": {"type": "list", "elements": "dict", "default": []},
    "version": {"type": "str", "default": ""},
    "history": {"type": "str", "default": ""},
    "shared": {"type": "int"},
    "repository": {"type": "path"},
    "as_of": {"type": "str", "default": ""},
    "settings": {"type": "str", "no_log": True},
    "location": {"type": "str"},
    # Read by the action plugin.
    "fetch": {"type": "str"},
    "stored": {"type": "dict"},
    "registered": {"type": "str"},
}
RULES: dict[str, t.Any] = {
    "required_if": [
        ("step", "choose", ["registered"]),
        ("step", "show_spans", ["registered"]),
        ("step", "compare", ["offer"]),
        ("step", "list_applied", ["offer", "shared"]),
        ("step", "derive", ["offer"]),
        ("step", "list_stored", ["repository"]),
        ("step", "check_stored", ["repository"]),
        ("step", "check_protection", ["repository", "registered"]),
    ]
}


def run(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    """Do one of the steps that run on a machine, and return the result of the module."""
    if params["step"] == "call":
        return calls.serve(params["call"], check_mode=check)
    if params["step"] == "describe":
        with store.leave_unmarked(is_dry_run=check):
            return blueprint.describe(params)
    if params["step"] == "derive":
        return cut_task.derive(params, check=check)
    if params["step"] == "remove":
        return cut_task.remove(params, check=check)
    reading = (cut_task.survey, cut_task.compare, cut_task.list_applied, cut_task.list_ends, cut_task.find_spans)
    stored = (stored_task.list_stored, stored_task.check_stored, stored_task.check_protection)
    return {step.__name__: step for step in (*reading, *stored)}[params["step"]](params)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True, **RULES)
    finish(module, lambda: run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
