#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_restore
short_description: Internal - Replace the data of a stopped node with a backup
version_added: 2.0.0
description:
  - Replaces the data of a node with a backup that M(eventstore.cluster.es_backup) made. The old data stay in the
    directory C(before-restore-TIME), below O(data) and O(index).
  - On Linux, files that already match the backup are verified and kept. Only the others are copied. A corrupt
    index is left out, and the node rebuilds it.
  - The playbook C(eventstore.cluster.restore) does this on all hosts, and stops and starts the nodes.
  - Fails if a running server would start the node meanwhile, or would replace the log of the backup with its own.
  - Fails if the node would delete the log at its start, lacks a master key of the backup, or with O(history) has an
    archive, which would undo the restore.
  - After an interruption, the next run finishes the work.
extends_documentation_fragment:
  - eventstore.cluster.attributes
  - eventstore.cluster.nodes.cluster
attributes:
  platform: {platforms: "linux, windows"}
  check_mode: {details: "Checks the backup, but not whether a server runs."}
  diff_mode: {support: none}
options:
  name:
    description: The C(name) of the node in O(cluster.endpoints). The module runs on its host.
    type: str
    required: true
  state:
    description:
      - V(restored) replaces the data of the node with the backup.
      - V(copied) copies the backup next to the data, so that V(restored) then takes only a moment. The node can run.
      - V(fetched) copies the backup from this host to the directory O(fetch) on the controller.
      - V(received) copies the backup from the host O(origin) to O(path), through the controller's memory. It does
        nothing unless Ansible reaches that host with OpenSSH; see RV(received).
      - V(checked) fails if the node would undo the restore, for example from its archive. It reads no backup.
      - V(finished) records that the restore O(history) has finished. It changes no data.
    type: str
    choices: [checked, fetched, received, copied, restored, finished]
    default: restored
  backup:
    description: The name of the backup.
    type: str
    required: true
  path:
    description: The directory for backups, as for M(eventstore.cluster.es_backup).
    type: path
    default: /var/backups/eventstore
  fetch:
    description: A directory on the controller with backups, for a host that does not have the backup in O(path).
    type: str
    version_added: 2.1.0
  origin:
    description: The host that has the backup, for O(state=received).
    type: dict
    version_added: 2.3.0
    suboptions:
      host:
        description: Its name in the inventory.
        type: str
        required: true
      path:
        description: Its directory for backups.
        type: str
        default: /var/backups/eventstore
  data:
    description: The directory of the node's database, C(Db).
    type: path
    required: true
  index:
    description: The directory of the node's index, C(Index). By default C(index) in O(data).
    type: path
  config:
    description: The node's configuration file. The module then fails unless O(data) and O(index) are the directories of
      this node.
    type: path
    version_added: 2.1.0
  history:
    description:
      - A name for this restore, without spaces, the same on all nodes. Set it if the whole cluster is restored.
      - Nodes with data of another history are not started next to these. A node that has this history already is not
        restored again, whatever it has written since.
    type: str
    version_added: 2.1.0
  outvote:
    description:
      - With O(history), raises the number of the next epoch far above that of the replaced data. A node that was not
        restored then loses each election, and deletes its own later events. Has an effect from 20.10 on.
    type: bool
    default: false
    version_added: 2.3.0
  options:
    description: The options that are planned for the node. Like those in O(config), they must have no archive.
    type: dict
    default: {}
    version_added: 2.3.0
  environment:
    description: The environment of the node, which can turn on an archive, or name the master keys.
    type: dict
    default: {}
    version_added: 2.3.0
  home:
    description: The directory of the node's program, where it reads JSON files too.
    type: path
    version_added: 2.3.0
  delta:
    description: Private to the playbook C(eventstore.cluster.restore), and may change in any release. Describes the
      files that the node must have, in place of a backup in O(path).
    type: dict
    version_added: 2.4.0
  hold_owner:
    description: Set by the action plugin if this run has stopped the node. The task fails if the hold is gone.
    type: str
    default: ""
    version_added: 2.3.0
  version:
    description: The version that will start with the data.
    type: str
    required: true
  cluster: {required: true}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
position:
  description: The log position up to which the backup has all events.
  returned: unless O(state=finished) or O(state=checked)
  type: int
size:
  description: The size of the backup in bytes.
  returned: unless O(state=finished) or O(state=checked)
  type: int
received:
  description: Whether the host has the backup now.
  returned: if O(state=received)
  type: bool
  version_added: 2.3.0
previous:
  description: The directory of the old data, empty if they were those of the backup.
  returned: if O(state=restored), except in check mode
  type: str
  sample: /var/lib/eventstore/before-restore-20261219T081512Z
"""

import typing as t

from ...module_utils.cluster.gossip import query
from ...module_utils.host.module import DiscreetModule, finish, require_yaml
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.restore.steps import node_restore

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "name": {"type": "str", "required": True},
    "state": {
        "type": "str",
        "choices": ["checked", "fetched", "received", "copied", "restored", "finished"],
        "default": "restored",
    },
    "backup": {"type": "str", "required": True},
    "path": {"type": "path", "default": store.DIRECTORY},
    "fetch": {"type": "str"},  # read by the action plugin
    "origin": {  # read by the action plugin
        "type": "dict",
        "options": {"host": {"type": "str", "required": True}, "path": {"type": "str", "default": store.DIRECTORY}},
    },
    "data": {"type": "path", "required": True},
    "index": {"type": "path"},
    "config": {"type": "path"},
    "history": {"type": "str"},
    "outvote": {"type": "bool", "default": False},
    "options": {"type": "dict", "default": {}},
    "environment": {"type": "dict", "default": {}},
    "home": {"type": "path"},
    "delta": {"type": "dict"},
    "hold_owner": {"type": "str", "default": ""},
    "version": {"type": "str", "required": True},
    "cluster": query.CLUSTER,
}
RULES: dict[str, t.Any] = {"required_if": [("state", "finished", ["config"]), ("state", "received", ["origin"])]}


class RestoreModule(DiscreetModule):
    """Keeps the list of all files, which can have a megabyte, out of the system log."""

    def _log_invocation(self) -> None:
        delta = self.params.pop("delta")
        super()._log_invocation()
        self.params["delta"] = delta


def main() -> None:
    module = RestoreModule(argument_spec=ARGUMENTS, supports_check_mode=True, **RULES)
    require_yaml(module)
    finish(module, lambda: node_restore.run(node_restore.open_target(module.params), check=module.check_mode))


if __name__ == "__main__":
    main()
