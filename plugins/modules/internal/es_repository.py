#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_repository
short_description: Internal - Connect a host to the backup repository
version_added: 2.5.0
description:
  - Installs rclone if the host has none, begins the repository if there is none, and proves that the host can
    write and read it. Then stores the settings, which only root can read. If the repository can only be read, which
    is enough for a restore, the module warns.
  - Reads the plan from the variable C(preflight_plan), and the settings from C(eventstore_backup_repository) and the
    variables that belong to it. A task therefore needs no option.
  - Fails and changes nothing if the passphrase is wrong. If the host has these settings already, an outage of the
    storage only causes a warning, and so does a repository that is gone or was replaced.
  - Fails if two hosts with the same settings find different repositories.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: "Checks the passphrase, and writes nothing to the repository."}
  diff_mode: {details: Masks the settings.}
options:
  cluster:
    description: The name of the cluster. By default that of the plan.
    type: str
    required: true
  config:
    description: The file for O(settings). By default C(repository.json) in the configuration directory.
    type: path
    required: true
  settings:
    description: The content of that file, set by the action plugin. If it is empty, nothing is done.
    type: str
    default: ""
  create:
    description: Whether a missing repository is begun. The action plugin sets this for one host at a time.
    type: bool
    default: false
  forget:
    description: Whether the host gives up the repository that it has used, if that is gone or was replaced. By
      default true if the variable C(new_repository) is the name of the cluster.
    type: bool
    default: false
  locked:
    description: Whether no other host can be beginning the repository now, set by the action plugin.
    type: bool
    default: false
  seen_by:
    description: A host that has found the repository in this play, set by the action plugin.
    type: str
    default: ""
  database:
    description: The ID of the nodes' database, or an empty string. The action plugin sets it to ask for RV(lines).
    type: str
    version_added: 2.6.0
  data:
    description: The data directories of the nodes, set by the action plugin. Their record of the last verification is
      deleted when the host gets another repository.
    type: list
    elements: path
    default: []
    version_added: 2.7.0
  original:
    description: The cluster of which this one is a clone, set by the action plugin. Reading its repository is enough.
    type: str
    default: ""
    version_added: 2.7.0
  unmanaged:
    description: Whether somebody else runs the node, set by the action plugin for the advice in RV(lines).
    type: bool
    default: false
    version_added: 2.7.0
  program:
    description: Describes the rclone of C(eventstore_rclone_archive), set by the action plugin.
    type: dict
    version_added: 2.6.0
  state:
    description:
      - With V(absent), the settings are deleted from the host. The repository stays.
      - V(recalled) only returns the ID of the repository that the host has used. The action plugin asks all hosts for
        it before one of them begins a repository.
      - V(checked) changes nothing, and fails if rclone or new settings cannot be used. It was added in 2.6.0.
      - V(installed) only installs rclone if the host has none. It was added in 2.6.0.
    type: str
    choices: [present, absent, recalled, checked, installed]
    default: present
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
id:
  description: The ID of the repository. It is null in check mode if there is no repository yet.
  returned: if the storage has answered
  type: str
lines:
  description: What the repository has, or that it is new. The playbook C(site) ends with these lines.
  returned: for a new repository, and with O(database)
  type: list
  elements: str
  version_added: 2.6.0
needs:
  description: What the action plugin has to provide before it runs the module again, V(rclone) or V(repository).
  returned: to the action plugin
  type: str
"""

import json
import typing as t
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.common.errors import StorageError
from ...module_utils.host.module import finish
from ...module_utils.recovery.jobs import results
from ...module_utils.recovery.repository import contents, host_setup, rclone, rclone_setup, settings

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "cluster": {"type": "str", "required": True},
    "config": {"type": "path", "required": True},
    "settings": {"type": "str", "default": "", "no_log": True},
    "create": {"type": "bool", "default": False},
    "forget": {"type": "bool", "default": False},
    "locked": {"type": "bool", "default": False},
    "seen_by": {"type": "str", "default": ""},
    "database": {"type": "str"},
    "data": {"type": "list", "elements": "path", "default": []},
    "original": {"type": "str", "default": ""},
    "unmanaged": {"type": "bool", "default": False},
    "program": {"type": "dict"},
    "state": {
        "type": "str",
        "choices": ["present", "absent", "recalled", "checked", "installed"],
        "default": "present",
    },
}


def _read_stored_id(params: t.Mapping[str, t.Any]) -> str | None:
    """Return the ID of the repository that this host uses; None if that is not known."""
    try:
        return settings.load(params["config"]).ids.get(params["cluster"])
    except StorageError:
        return None


def run(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    """Return the result of the module."""
    if params["state"] == "absent":
        return host_setup.remove(Path(params["config"]), check=check)
    if not params["settings"]:
        return {"changed": False}
    wanted = settings.Settings.from_dict(json.loads(params["settings"]))
    if params["state"] == "recalled":
        return host_setup.recall(wanted.location, params["cluster"], Path(params["config"]))
    leave = host_setup.SetupPermissions(
        params["create"], params["forget"], params["seen_by"], params["locked"], params["original"]
    )
    is_checked = params["state"] == "checked"
    if pending := rclone_setup.provide(params["program"], check=check or is_checked):
        return {"changed": False} if is_checked else pending
    if params["state"] == "installed":
        return {"changed": False}
    if is_checked:
        return host_setup.check_first(wanted, params["cluster"], Path(params["config"]), leave)
    former = _read_stored_id(params)
    result = host_setup.set_up(wanted, params["cluster"], Path(params["config"]), leave, check=check)
    if former and former != _read_stored_id(params):
        for data in params["data"]:
            results.forget_repository(data)
    if "id" in result:
        files = rclone.Rclone(wanted if check else settings.load(params["config"]), params["cluster"])
        if leave.creates or result["id"] is None:
            result["lines"] = contents.describe_new(files, check=check)
        elif params["database"] is not None:
            result["lines"] = contents.describe(files, params["database"], is_unmanaged=params["unmanaged"])
    return result


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    finish(module, lambda: run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
