#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_data
short_description: Internal - Remove the data of Event Store database nodes
version_added: 2.0.0
description:
  - Removes the files of a database and of its index, which it recognizes by their exact names, and then the
    directories.
  - Other files stay, with their directory. So does a directory that is a mount point or is reached through a link.
  - Fails before it removes anything if another file system is mounted below a directory, or if a path contains a link
    that belongs to an account other than C(root) or the user of the task. Does not follow links inside the directories.
  - Fails if a process has a file open in one of the directories, except in check mode.
  - On Windows it removes only logs.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  platform: {platforms: "linux, windows"}
options:
  directories:
    description: Absolute paths of the directories, which may be missing.
    type: list
    elements: path
    required: true
  content:
    description: With V(logs), only the log files of nodes are removed, and the directories that are empty then.
    type: str
    choices: [database, logs]
    default: database
    version_added: 2.1.0
  days:
    description: With O(content=logs), O(directories) are those of the option C(Log). The logs are then removed from
      their subdirectories for single days that have not changed for this many days. A directory that cannot be read
      causes a warning. With O(content=database), the module fails if this is set.
    type: int
    version_added: 2.2.0
  nodes:
    description: The database nodes of the host, each with C(config) and C(data) as the plan has them. The module
      then fails unless their planned directories are those in which they had their data.
    type: list
    elements: dict
    default: []
    version_added: 2.1.0
  state:
    description: Always V(absent), so that the task says what it does.
    type: str
    choices: [absent]
    required: true
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
removed:
  description: The directories that were removed or emptied, or would be in check mode.
  returned: success
  type: list
  elements: str
kept:
  description: The directories that were only emptied, because they are mount points or reached through a link.
  returned: success
  type: list
  elements: str
left:
  description: The files and directories that were left alone, because they are not those of a database.
  returned: success
  type: list
  elements: str
  version_added: 2.1.0
"""

import os
import typing as t
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.common.errors import DistributionError
from ...module_utils.database import gate, old_logs, removal
from ...module_utils.host.module import finish
from ...module_utils.service.running import data

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "directories": {"type": "list", "elements": "path", "required": True},
    "content": {"choices": ["database", "logs"], "default": "database"},
    "days": {"type": "int"},
    "nodes": {"type": "list", "elements": "dict", "default": []},
    "state": {"choices": ["absent"], "required": True},
}


def remove_logs(module: AnsibleModule) -> dict[str, t.Any]:
    """Remove directories of logs, and return the result of the module."""
    paths, days = module.params["directories"], module.params["days"]
    if days is not None:
        for warning in old_logs.warn_of_unreadable(map(Path, paths)):
            module.warn(warning)
        paths = [str(day) for path in paths for day in old_logs.find_days(Path(path), days)]
    found = old_logs.sort_out(Path(directory.path) for directory in removal.look(paths))
    if not module.check_mode:
        for path in found.removed:
            gate.remove_logs(path)
    result = found.report()
    for warning in result.pop("warnings", ()):
        module.warn(warning)
    return result


def run(module: AnsibleModule) -> dict[str, t.Any]:
    """Remove the files of the databases, or the logs, and return the result of the module."""
    if module.params["content"] == "logs":
        return remove_logs(module)
    if module.params["days"] is not None:
        hint = "Nothing was removed. Add content: logs; to remove the whole database, leave days out"
        raise DistributionError("is for logs only, but content is database", where="days", hint=hint)
    for node in module.params["nodes"]:
        _require_own_directories(node)
    directories = removal.look(module.params["directories"])
    named = {directory.real for directory in directories}
    left = []
    for directory in directories:
        foreign = [name for name in directory.content.foreign if f"{directory.real}/{name}" not in named]
        left += [os.path.join(directory.path, name) for name in foreign]
    wanted = [directory for directory in directories if _has_something_to_remove(directory)]
    if not module.check_mode:
        for directory in wanted:
            gate.require_unused(directory.path)
        for directory in wanted:
            removal.remove(directory)
    if left:
        module.warn(f"These are not files of a database, and stay: {gate.list_names(sorted(set(left)))}")
    removed = sorted(directory.path for directory in wanted)
    return {
        "changed": bool(removed),
        "removed": removed,
        "kept": sorted(directory.path for directory in directories if directory.stays),
        "left": sorted(set(left)),
        "diff": {"before": {"data": removed}, "after": {"data": []}},
    }


def _require_own_directories(node: t.Mapping[str, t.Any]) -> None:
    """Fail unless the planned directories of a node are those in which it had its data."""
    db = node["data"][0]
    index = node["data"][-1] if node["data"][1:] else os.path.join(db, "index")
    data.require_own(node["config"], db, index, refused="Nothing was removed")


def _has_something_to_remove(directory: removal.Directory) -> bool:
    """Tell whether a directory has files of a database, or is empty and need not stay."""
    return bool(directory.content.known) or not (directory.stays or directory.content.foreign)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    finish(module, lambda: run(module))


if __name__ == "__main__":
    main()
