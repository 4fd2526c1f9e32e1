#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes a backup from a copy of a data directory."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_backup_import
short_description: Internal - Make a backup from a copy of a data directory
version_added: 2.5.0
description:
  - Private to this collection; it may change in any release.
  - Verifies a snapshot or a plain copy, and stores its log up to the last complete batch. Never writes to the copy.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: "Verifies the whole copy and returns the same result, but writes nothing."}
  diff_mode: {support: none}
  platform: {platforms: [linux]}
options:
  source:
    description: The absolute path of the copy, or of a directory above it.
    type: path
    required: true
  path:
    description: The directory of the backups.
    type: path
    default: /var/backups/eventstore
  cluster:
    description: The name of the cluster.
    type: str
    required: true
  version:
    description: The server version that is recorded if the copy does not state its own.
    type: str
    required: true
  data:
    description: The data directory of a node of this host. The files of the backup get its owner.
    type: path
  repository:
    description: The file with the settings of the backup repository, to which the backup is then uploaded too.
    type: path
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
backup:
  description: The name of the backup.
  returned: success
  type: str
directory:
  description: The directory of the backup.
  returned: success
  type: str
source:
  description: The data directory that was found.
  returned: success
  type: str
database:
  description: The ID of the database.
  returned: success
  type: str
last_event:
  description: The time of the last event in UTC; empty if there is none.
  returned: success
  type: str
position:
  description: The position at which the log of the backup ends.
  returned: success
  type: int
cut:
  description: How far the node had written beyond that position.
  returned: success
  type: int
size:
  description: The bytes of the log.
  returned: success
  type: int
uploaded:
  description: Whether the backup is new in the repository.
  returned: with O(repository)
  type: bool
rebuild_seconds:
  description: An estimate of the time that a node needs to rebuild its index.
  returned: success
  type: int
"""

import typing as t
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.host.module import finish
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.importing import imported_backup

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "source": {"type": "path", "required": True},
    "path": {"type": "path", "default": store.DIRECTORY},
    "cluster": {"type": "str", "required": True},
    "version": {"type": "str", "required": True},
    "data": {"type": "path"},
    "repository": {"type": "path"},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    params = module.params
    request = imported_backup.Request(
        source=Path(params["source"]),
        backups=store.Store(params["path"], params["cluster"]),
        cluster=params["cluster"],
        version=params["version"],
        data=params["data"] or "",
        repository=params["repository"] or "",
    )
    finish(module, lambda: imported_backup.run(request, check=module.check_mode))


if __name__ == "__main__":
    main()
