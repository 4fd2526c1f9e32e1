#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_backup_proof
short_description: Internal - Verify a backup by starting a node with it
version_added: 2.0.0
description:
  - Compares the checksums of a backup that M(eventstore.cluster.es_backup) made. Then starts the installed node with
    it, as a cluster of one that only this host can reach, and stops it again.
  - The node must become leader, its log must go as far as that of the backup, and it must have the event that was
    written just before the backup.
  - Changes neither the backup nor the nodes of the cluster and their data. Links the files of the backup, so it needs
    little space. The host needs memory for one more node.
  - Records the result next to the backup. No later backup links a file that was found corrupt.
extends_documentation_fragment:
  - eventstore.cluster.attributes
  - eventstore.cluster.nodes.alone
attributes:
  check_mode: {details: Only says which backup would be verified.}
  diff_mode: {support: none}
options:
  cluster:
    description: The name of the cluster.
    type: str
    required: true
  backup:
    description: The name of the backup. By default the newest one on this host.
    type: str
  options:
    description: The options of a node of the cluster. The module uses V(Transform), V(EncryptionAtRest) and
      V(Licensing), which a node needs to read an encrypted log, and records the time of the verification next to the
      data in C(Db), for metrics.
    type: dict
    default: {}
    version_added: 2.1.0
  environment:
    description: The environment of a node of the cluster. The module uses the variables for the runtime, the licence
      and encryption.
    type: dict
    default: {}
    version_added: 2.3.0
  repository:
    description: The file with the settings of a backup repository. The module then verifies the repository instead.
      It checks that the files of all backups, or of O(backup), exist, and reads back a share.
    type: path
    version_added: 2.5.0
  drill:
    description: With O(repository), a directory in which a copy of the latest state is kept, and a node is started.
    type: path
    version_added: 2.6.0
  settings:
    description: Internal. The inventory's settings of the repository, set by the action plugin. The module warns if
      the host has others.
    type: str
    version_added: 2.7.0
  passed:
    description: Internal. What has just passed on another host. The module then only ends a failure of this host's
      job C(proof) that was blamed on the repository.
    type: str
    choices: [files, drill]
    version_added: 2.7.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
backup:
  description: The name of the backup, empty if the host has none.
  returned: success
  type: str
  sample: 20261218T201501Z-node1-database
position:
  description: The log position that the node reached.
  returned: if there is a backup, except for O(repository)
  type: int
event:
  description: The path and the ID of the event that was read. Empty if none was written before the backup, or if the
    node did not show it, in which case there is a warning.
  returned: if there is a backup, except for O(repository)
  type: str
  sample: /streams/eventstore.cluster-canary/7 5a1a8395-94ee-40c1-bf93-aa757b5887f8
passed:
  description: Internal. The value of O(passed) for the other hosts.
  returned: if the whole repository was verified
  type: str
  version_added: 2.7.0
seconds:
  description: How long the verification took.
  returned: if there is a backup, except in check mode
  type: float
"""

import contextlib
import json
import os
import time
import typing as t
from pathlib import Path

from ...module_utils.common.errors import ServiceError
from ...module_utils.database import move_aside
from ...module_utils.host.files import atomic, state_files
from ...module_utils.host.module import DiscreetModule, finish, require_yaml
from ...module_utils.recovery.backup import store, trial_start
from ...module_utils.recovery.exporting import drill
from ...module_utils.recovery.jobs import repository_proof, results
from ...module_utils.recovery.repository import node_upload, settings

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    **trial_start.ARGUMENTS,
    "cluster": {"type": "str", "required": True},
    "backup": {"type": "str"},
    "options": {"type": "dict", "default": {}},
    "drill": {"type": "path"},
    "repository": {"type": "path"},
    "settings": {"type": "str", "no_log": True},
    "passed": {"type": "str", "choices": ["files", "drill"], "no_log": False},
}


def _find_software(params: t.Mapping[str, t.Any]) -> trial_start.Software:
    """Return the server to start: the given one, or before an upgrade has installed that, the one that runs."""
    given = trial_start.Software(params["executable"], params["version"], params["options"], params["environment"])
    if os.path.exists(given.executable):
        return given
    return repository_proof.find_running(given, params["options"].get("Db") or "")


def _warn_of_other_settings(params: t.Mapping[str, t.Any]) -> list[str]:
    """Return a warning if a rebuild, which has only the inventory, would not use the settings that are verified."""
    if not params.get("settings"):
        return []
    wanted, stored = settings.Settings.from_dict(json.loads(params["settings"])), settings.load(params["repository"])
    variables = {"location": settings.LOCATION, "remotes": settings.REMOTES, "passphrase": settings.PASSPHRASE}
    names = [name for field, name in variables.items() if getattr(wanted, field) != getattr(stored, field)]
    if not names:
        return []
    return [
        f"The inventory differs from this host in {', '.join(names)}. Only the host's settings are verified, but a "
        "rebuild would use the inventory's. Correct the inventory, or deploy it if the change is intended"
    ]


def _verify_repository(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    """Verify the repository, and return the result of the module. Check mode only names the backup."""
    began, data, setup = time.monotonic(), params["options"].get("Db") or "", None
    if params.get("drill"):
        setup = drill.Setup(Path(params["drill"], params["cluster"]), _find_software(params), data, params["timeout"])
        is_single = str(params["options"].get("ClusterSize", 1)) == "1"
        setup = setup._replace(index_dir=params["options"].get("Index"), is_single=is_single)
    if check:
        repository = node_upload.open_stored(params["repository"], params["cluster"])
        if setup:
            drill.require_possible(setup, repository.rclone.settings.location)
        listing = repository.list_backups()
        names = [each.backup.name for each in listing.backups if params["backup"] in (None, each.backup.name)]
        return {"changed": False, "backup": names[-1] if names else ""}
    progress = repository_proof.Progress()
    report = repository_proof.run(
        params["repository"], params["cluster"], data, params["backup"] or "", setup, progress
    )
    report.warnings += _warn_of_other_settings(params)
    found: dict[str, t.Any] = {"changed": False, "backup": report.backup}
    found |= {"msg": report.summarize(), "seconds": round(time.monotonic() - began, 1)} if report.backup else {}
    if report.backup and not params["backup"]:
        found["passed"] = "drill" if progress.in_drill else "files"
        if data:
            results.clear_proof(data, has_drilled=progress.in_drill, is_here=True)
    return {**found, "warnings": report.warnings} if report.warnings else found


def run(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    """Verify the backup, record the result next to the data, and return the result of the module."""
    if params.get("passed"):
        if not check and params["options"].get("Db"):
            results.clear_proof(params["options"]["Db"], has_drilled=params["passed"] == "drill", is_here=False)
        return {"changed": False, "backup": ""}
    if params.get("repository"):
        return _verify_repository(params, check=check)
    backups = store.Store(params["path"], params["cluster"])
    with store.leave_unmarked(is_dry_run=check):
        backup = backups.find(params["backup"])
    if backup is None:
        return {"changed": False, "backup": ""}
    found = {"changed": False, "backup": backup.name, "position": backup.position, "event": backup.event}
    if check:
        return found
    began = time.monotonic()
    software = _find_software(params)
    db = params["options"].get("Db")
    has_data = bool(db) and os.path.isdir(db) and results.is_of_database(backup.database, db)
    try:
        unread = trial_start.verify_backup(backup, software, params["timeout"])
    except ServiceError:
        if has_data and backups.noted(backup.name, store.FAILED):
            with contextlib.suppress(OSError):  # the backup's failure matters more than a full data disk
                state_files.write_job_note(Path(db), move_aside.FAILED_PROOF, f"{backup.name}\n", time.time())
        raise
    warnings = [f"The backup has its whole log, but {unread}"] if unread else []
    if has_data:
        try:
            state_files.write_job_note(Path(db), move_aside.LAST_PROOF, f"{backup.name}\n", time.time())
            atomic.remove(state_files.locate_notes(db) / move_aside.FAILED_PROOF)
        except OSError as error:
            warnings.append(store.describe_failed_note(error))
    found |= {"event": ""} if unread else {}
    found |= {"warnings": warnings} if warnings else {}
    return {**found, "seconds": round(time.monotonic() - began, 1)}


def main() -> None:
    module = DiscreetModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    require_yaml(module)
    finish(module, lambda: run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
