#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_backup_info
short_description: Internal - List the backups of a host, and the results of its scheduled jobs
version_added: 2.1.0
description:
  - Lists the backups of a cluster on this host, with the times at which each was verified and sent.
  - Reads the result of the last run of each job of M(eventstore.cluster.es_timers). Needs no manager and no exporter.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  platform: {platforms: "linux, windows"}
  diff_mode: {support: none}
options:
  cluster:
    description: The name of the cluster.
    type: str
    required: true
  path:
    description: The directory for backups, as for M(eventstore.cluster.es_backup).
    type: path
    default: /var/backups/eventstore
  data:
    description: The C(Db) of the first node of the host, where the jobs record their results.
    type: path
  brief:
    description: Reads only O(data), and lists no backups. A share that hangs then does not delay the task. If
      the host cannot be read, the task returns no values instead of failing.
    type: bool
    default: false
  backup:
    description: The name of a backup. The task then only says whether the host has it, in RV(exists).
    type: str
    version_added: 2.2.0
  command:
    description: A shell command that prints the names of the backups in other storage, in any text. The task then only
      returns these, in RV(away). It runs in check mode too, and not on Windows.
    type: str
    version_added: 2.3.0
  repository:
    description: The settings of the repository, as for M(eventstore.cluster.es_backup). The task then only returns
      RV(stored). Linux only.
    type: path
    version_added: 2.6.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
backups:
  description: The backups, the oldest first. Times are Unix times, and null if that has not happened.
  returned: success
  type: list
  elements: dict
  contains:
    name: {description: The name of the backup., type: str}
    database: {description: The ID of its database. Empty if the log is encrypted., type: str}
    position: {description: The log position up to which it has all events., type: int}
    size: {description: "Its size in bytes, including the files that it shares with other backups.", type: int}
    verified: {description: When it last passed M(eventstore.cluster.es_backup_proof)., type: float}
    failed: {description: When it failed a check., type: float}
    corrupt_files: {description: The files that failed a checksum., type: list, elements: str, version_added: 2.4.0}
    sent: {description: When it was sent., type: float}
    due: {description: Whether it waits to be sent., type: bool}
    may_be_sent:
      description: "Whether release 2.0, which noted only its last copy, may have sent it."
      type: bool
      version_added: 2.3.0
    history:
      description: "The restore that its data come from, or V(original). Empty if unknown."
      type: str
      version_added: 2.3.0
    version:
      description: The version of the server that it was made from.
      type: str
      version_added: 2.7.0
    cut_of:
      description: The backup of which it is the beginning, or with which a downloaded log begins.
        Empty for the copy of a node.
      type: str
      version_added: 2.3.0
    is_empty:
      description: Whether no client had written an event yet.
      type: bool
      version_added: 2.3.0
    epoch_id:
      description: The ID of the last epoch in its log. Empty if unreadable, or if a later backup of its node is usable.
      type: str
      version_added: 2.6.0
stored:
  description: The names of the backups in the repository. Empty if it cannot be read.
  returned: with O(repository)
  type: list
  elements: str
  version_added: 2.6.0
away:
  description: The names of the backups in other storage.
  returned: with O(command)
  type: list
  elements: str
  version_added: 2.3.0
exists:
  description: Whether the host has the backup of this name.
  returned: with O(backup)
  type: bool
  version_added: 2.2.0
last:
  description: The C(name) and the C(age) in seconds of the last C(backup), C(sent) copy and C(verified) backup of the
    host, if there was one. C(failed) is the backup of the last verification, if that has failed.
    With continuous backup, the C(age) of C(uploaded) is the time for which the repository may lack events.
  returned: success
  type: dict
  sample: {backup: {name: 20261218T201501Z-node1-database, age: 3600.2}}
jobs:
  description: The C(code) and the C(text) of the last run of each job. The code is empty after a success.
    Other keys are internal.
  returned: success
  type: dict
  sample: {send: {code: failed, text: "eventstore_backup_send exited with 1: access denied"}}
"""

import typing as t
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.database import backup_manifest
from ...module_utils.host.module import finish
from ...module_utils.recovery.backup import catalog, mounts, store
from ...module_utils.recovery.jobs import results
from ...module_utils.recovery.repository import sources

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "cluster": {"type": "str", "required": True},
    "path": {"type": "path", "default": store.DIRECTORY},
    "data": {"type": "path"},
    "brief": {"type": "bool", "default": False},
    "backup": {"type": "str"},
    "command": {"type": "str", "no_log": True},
    "repository": {"type": "path"},
}


def run(params: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the result of the module."""
    data = params["data"] or ""
    found: dict[str, t.Any] = {"changed": False, "backups": [], "last": {}, "jobs": {}}
    if params.get("command"):
        return {**found, "away": catalog.list_away(params["command"])}
    if params.get("repository"):
        return {**found, "stored": sources.list_stored_names(params["repository"], params["cluster"])}
    if params["backup"] is not None:
        return {
            **found,
            "exists": Path(params["path"], params["cluster"], params["backup"], backup_manifest.MANIFEST).exists(),
        }
    if data:
        found.update(results.describe_jobs(data))
    if not params["brief"]:
        backups = store.Store(params["path"], params["cluster"])
        missing = mounts.find_missing(str(backups.path), data)
        warnings = [f"No disk is mounted at {point}, so its backups are not listed" for point in missing[:1]]
        last_sent = found["last"].get("sent")
        found["backups"] = catalog.describe(backups, last_sent)
        warnings += backups.describe_unlisted()
        found.update({"warnings": warnings} if warnings else {})
    return found


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    finish(module, lambda: run(module.params))


if __name__ == "__main__":
    main()
