#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_backup
short_description: Copy the data of a running node
version_added: 2.0.0
description:
  - Makes a backup of one node while it runs. Every node holds the whole database. The playbook
    C(eventstore.cluster.backup) chooses the node.
  - Reads the files in an order that lets a node start with the copy, and starts over if the node replaces files
    meanwhile. The backup gets its name only when it is complete and on disk.
  - Hard-links unchanged files to the node's previous backup, so that they take no extra space.
  - On Linux, compares the server's checksums of chunks and index files while it copies. If one is wrong, the backup
    is kept and marked as failed, and the task fails. An interrupted backup resumes in the next run.
  - Fails immediately if the node is being scavenged, if the disk of O(path) is not mounted, or if there is no space for
    the backup.
  - Until the backup is done, M(eventstore.cluster.es_service) stops no node of the cluster, and
    M(eventstore.cluster.es_scavenge) scavenges none.
extends_documentation_fragment:
  - eventstore.cluster.attributes
  - eventstore.cluster.nodes.exclusive
attributes:
  platform: {platforms: "linux, windows"}
  check_mode: {details: "Runs all checks except O(current), and copies nothing."}
  diff_mode: {support: none}
options:
  index:
    description: The directory of the node's index, C(Index). By default C(index) in O(data).
    type: path
  path:
    description: The directory for backups, which is created if necessary. Use a different disk from O(data). A
      backup is in O(path)/O(cluster.name)/TIME-NODE. On Windows the default is C(c:\EventStore-Backups).
    type: path
    default: /var/backups/eventstore
  keep:
    description: The number of backups of the cluster to keep. A backup that you rename is never removed. An older
      backup is removed only if a later one has the same database, with a log that is at least as long.
    type: int
    default: 7
  fetch:
    description: A directory on the controller, to which the backup is copied too. O(keep) applies there too.
    type: str
  event:
    description: The C(event) that M(eventstore.cluster.es_canary) wrote just before.
      The playbook C(backup_verify) verifies that the backup has it.
    type: str
    default: ""
  current:
    description: Whether to wait until the node has caught up with the leader. If it does not within 60 seconds, a
      read-only replica fails the task, and a follower is copied with a warning. The playbooks and the timers set this.
      Without it, the node is copied as it is, even if it has no leader.
    type: bool
    default: false
    version_added: 2.3.0
  skip_corrupt:
    description: Whether to stop at the first corrupt file, make no backup, and return RV(corrupt_file) with a warning
      instead of failing. The playbooks and the timers set this while they have another node to try.
    type: bool
    default: false
    version_added: 2.4.0
  skip_lagging:
    description: With O(current), whether to make no backup of a follower that stays behind, and to return
      RV(is_lagging) with a warning. The playbooks and the timers set this while they have another node to try.
    type: bool
    default: false
    version_added: 2.6.0
  repository:
    description: The file in which the playbook C(eventstore.cluster.site) has stored the settings of the backup
      repository, C(repository.json) in the configuration directory. The backup is then uploaded too. Linux only.
    type: path
    version_added: 2.5.0
  local:
    description: With O(repository), whether the backup is also kept in O(path). Otherwise it is uploaded straight from
      the node's files, and a corrupt node is never backed up.
    type: bool
    default: true
    version_added: 2.5.0
  claim:
    description: The name of the cluster. Makes its log the current one of O(repository) before the backup, in place of
      that of any other cluster of this name, such as a rehearsal.
    type: str
    version_added: 2.6.0
"""

EXAMPLES = r"""
- name: Back up this host's node
  eventstore.cluster.es_backup:
    name: node1/database
    data: /var/lib/eventstore
    path: /backup
    cluster: "{{ preflight_plan.cluster }}"
"""

RETURN = r"""
corrupt_file:
  description: The path of the corrupt file. No backup was made, and none of the other values is returned.
  returned: if O(skip_corrupt) has skipped the node
  type: str
  version_added: 2.4.0
is_lagging:
  description: Always true. No backup was made, and none of the other values is returned.
  returned: if O(skip_lagging) has skipped the node
  type: bool
  version_added: 2.6.0
directory:
  description: The directory of the backup, or without O(local) its place in the repository.
  returned: success
  type: str
  sample: /backup/orders/20261218T201501Z-node1-database
position:
  description: The log position up to which the backup has all events.
  returned: success, except in check mode
  type: int
size:
  description: The size of the backup in bytes; in check mode, an upper bound.
  returned: success
  type: int
copied:
  description: The bytes that were copied. The rest is linked to the previous backup.
  returned: success, except in check mode
  type: int
seconds:
  description: How long the backup took.
  returned: success, except in check mode
  type: float
fetched:
  description: The directory of the backup on the controller.
  returned: with O(fetch), except in check mode
  type: str
  sample: /srv/backups/orders/20261218T201501Z-node1-database
uploaded:
  description: The name of the backup in the repository.
  returned: with O(repository), except in check mode
  type: str
  version_added: 2.5.0
removed:
  description: The old backups that were removed.
  returned: success, except in check mode
  type: list
  elements: str
"""

from ..module_utils.host.payload import compile_once

if __name__ == "__main__":  # on a host, before the other imports
    compile_once()

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.host.module import finish
from ..module_utils.recovery.backup import store
from ..module_utils.recovery.repository import node_upload
from ..module_utils.service.stopping import job_lock

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    **job_lock.ARGUMENTS,
    "index": {"type": "path"},
    "path": {"type": "path", "default": store.DIRECTORY},
    "keep": {"type": "int", "default": 7},
    "fetch": {"type": "str"},  # read by the action plugin
    "event": {"type": "str", "default": ""},
    "skip_corrupt": {"type": "bool", "default": False},
    "skip_lagging": {"type": "bool", "default": False},
    "current": {"type": "bool", "default": False},
    "repository": {"type": "path"},
    "claim": {"type": "str"},
    "local": {"type": "bool", "default": True},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    finish(module, lambda: node_upload.run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
