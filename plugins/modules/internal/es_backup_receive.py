#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_backup_receive
short_description: Internal - Download a backup to a host with a shell command
version_added: 2.1.0
description:
  - Runs a command that copies a backup from the place to which it was sent, unless the host has an intact copy.
  - The backup gets its name only if it is the one that was asked for, and all its files have their checksums.
    Otherwise the task fails, and nothing stays on the host.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: Does not run the command.}
  diff_mode: {support: none}
options:
  cluster:
    description: The name of the cluster of which the backup was made.
    type: str
    required: true
  backup:
    description: The name of the backup.
    type: str
    required: true
  path:
    description: The directory for backups, as for M(eventstore.cluster.es_backup).
    type: path
    default: /var/backups/eventstore
  command:
    description:
      - The shell command. E(NAME) is the name of the backup, and E(BACKUP) an empty directory for its files. They may
        also arrive in a directory below it.
      - Runs with C(-e) and C(-o pipefail), and is never shown.
      - Required unless O(repository) is set.
    type: str
  as_of:
    description: Private to the playbooks. The time at which the versioned bucket of O(repository) is read.
    type: str
    default: ""
    version_added: 2.5.0
  repository:
    description: Private to the playbooks. Names the file with the settings of the backup repository, from which the
      backup then comes.
    type: path
    version_added: 2.5.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
directory:
  description: The directory of the backup.
  returned: success
  type: str
  sample: /var/backups/eventstore/orders/20261218T201501Z-node1-database
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.host.module import finish
from ...module_utils.recovery.backup import download, store
from ...module_utils.recovery.restore.stored import stored_task

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "cluster": {"type": "str", "required": True},
    "backup": {"type": "str", "required": True},
    "path": {"type": "path", "default": store.DIRECTORY},
    "command": {"type": "str", "no_log": True},
    "repository": {"type": "path"},
    "as_of": {"type": "str", "default": ""},
}
RULES: dict[str, t.Any] = {"required_one_of": [("command", "repository")]}


def run(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    """Return the result of the module."""
    download.require_name(params["backup"])
    backups = store.Store(params["path"], params["cluster"])
    directory = backups.path / params["backup"]
    is_missing = not download.has_intact_log(backups, params["backup"])
    if is_missing and not check and params.get("repository"):
        stored_task.receive(backups, params["backup"], params["repository"], params["as_of"])
    elif is_missing and not check:
        download.receive(backups, params["backup"], params["command"])
    return {"changed": is_missing, "directory": str(directory)}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True, **RULES)
    finish(module, lambda: run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
