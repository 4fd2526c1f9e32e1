#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes a data directory from a backup."""

DOCUMENTATION = r"""
module: es_backup_export
short_description: Internal - Write a data directory from a backup
version_added: 2.6.0
description:
  - Writes a verified data directory from the repository, or from a backup of this host. Changes neither.
  - No server can start on the directory before it is complete. The next run resumes an interrupted one.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: Shows what would be exported.}
  diff_mode: {support: none}
options:
  dest:
    description: The directory to write. It must be new or empty.
    type: path
    required: true
  owner:
    description: V(USER) or V(USER:GROUP), by name or by number. By default the owner of the node's data, or
      else of O(dest).
    type: str
    default: ""
  cluster:
    description: The name of the cluster.
    type: str
    required: true
  backup:
    description: The name of the backup, or V(latest).
    type: str
    default: ""
  until:
    description: Only what was written before this time or position is exported.
    type: str
  path:
    description: The directory of this host's backups.
    type: path
    default: /var/backups/eventstore
  data:
    description: The data directories of this host's nodes, whose logs may have O(until).
    type: list
    elements: path
    default: []
  as_of:
    description: The time at which a versioned bucket is read.
    type: str
    default: ""
  repository:
    description: The file with the settings of the repository, set by the action plugin.
    type: path
  location:
    description: The place of the repository, set by the action plugin.
    type: str
  settings:
    description: The settings for a host that lacks O(repository), set by the action plugin.
    type: str
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
backup:
  description: The name of what was exported.
  returned: success
  type: str
lines:
  description: The source, the last event and the outcome, as the operator sees them.
  returned: success
  type: list
  elements: str
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.host.module import finish
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.exporting import export

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "dest": {"type": "path", "required": True},
    "owner": {"type": "str", "default": ""},
    "cluster": {"type": "str", "required": True},
    "backup": {"type": "str", "default": ""},
    "until": {"type": "str"},
    "path": {"type": "path", "default": store.DIRECTORY},
    "data": {"type": "list", "elements": "path", "default": []},
    "as_of": {"type": "str", "default": ""},
    "repository": {"type": "path"},
    "location": {"type": "str"},
    "settings": {"type": "str", "no_log": True},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    finish(module, lambda: export.run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
