#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of es_upgrade that need a host's files. The action plugin takes the decisions."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_upgrade
short_description: Internal - Check an upgrade while it can still go back
version_added: 2.7.0
description:
  - Notes on the hosts which projections ran before an upgrade and where the log ended. Checks these projections under
    a leader of the new version, and the log before a rollback.
  - Before an upgrade from 5.x or earlier, reports what later versions would do with the data and the clients.
  - Reads the variables of the role C(upgrade), and the options of its playbooks.
options:
  step:
    description:
      - What to do.
      - V(inspect) reads the note of this host, the size of its chunks, and its indexes.
      - V(review) makes the checks before the first change, once for all hosts.
      - V(note) writes the note on this host.
      - V(turn) moves the leader and makes the checks that are due before O(hosts) change their version.
      - V(resume) enables the projections that V(turn) has stopped. If O(hosts) have failed, it does so only while all
        nodes run one version.
      - V(finish) makes the checks at the end, once for all hosts.
      - V(forget) removes the note from this host, and the indexes that the upgrade has set aside.
      - V(plan) shows the route in the variable C(upgrade_plan) and what it will meet, once for all hosts.
    type: str
    choices: [inspect, review, note, turn, resume, finish, forget, plan]
  hosts:
    description: The hosts that change their version next.
    type: list
    elements: str
    default: []
  cluster:
    description: The C(cluster) of the plan with which the nodes run now, if that is not C(preflight_plan).
    type: dict
  path:
    description: The file of the note. The action plugin sets it.
    type: path
  content:
    description: The text of the note. The action plugin sets it.
    type: str
    default: ""
  data:
    description: The data directories of the nodes. The action plugin sets them.
    type: list
    elements: path
    default: []
  indexes:
    description: The index directories of the nodes, if the step needs them. The action plugin sets them.
    type: list
    elements: path
    default: []
  call:
    description: A function to run on the host, in place of a O(step). The action plugin sets it.
    type: str
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
  platform: {platforms: [linux, windows]}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
note:
  description: The text of the note; empty if there is none.
  returned: by the steps V(inspect) and V(review)
  type: str
paused:
  description: Whether O(hosts) must keep the old version.
  returned: by the step V(turn), for the last host with the old version
  type: bool
"""

import time
import typing as t
from pathlib import Path

from ...module_utils.cluster.admin import health
from ...module_utils.common.errors import FormatError
from ...module_utils.database import old_index
from ...module_utils.database.data_directory import DataDirectory
from ...module_utils.database.log.chunks import read_chunk
from ...module_utils.deploy.upgrade import new_appends
from ...module_utils.deploy.upgrade.obstacles import log_checks, node_checks, survey
from ...module_utils.host import calls
from ...module_utils.host.files import atomic
from ...module_utils.host.module import DiscreetModule, finish
from ...module_utils.recovery.migration import queries

CALLED_FILES = (health, log_checks, new_appends, node_checks, queries, survey)  # Ansible sends only what is imported
ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "step": {"type": "str", "choices": ["inspect", "review", "note", "turn", "resume", "finish", "forget", "plan"]},
    "hosts": {"type": "list", "elements": "str", "default": []},
    "cluster": {"type": "dict"},
    "path": {"type": "path"},
    "content": {"type": "str", "default": ""},
    "data": {"type": "list", "elements": "path", "default": []},
    "indexes": {"type": "list", "elements": "path", "default": []},
    "call": {"type": "str", "no_log": True},
}


def run(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    if params.get("call"):
        return calls.serve(params["call"], check_mode=check)
    path = Path(params["path"])
    stored = path.read_text("utf-8", "replace") if path.exists() else ""
    if params["step"] == "inspect":
        sizes = [_read_chunk_size(Path(db)) for db in params["data"]]
        age_s = time.time() - path.stat().st_mtime if stored else 0.0
        indexes = list(map(old_index.try_survey, params["data"], params["indexes"]))
        return {"changed": False, "note": stored, "note_age_s": age_s, "chunk_sizes": sizes, "indexes": indexes}
    changed = stored != params["content"]
    if params["step"] == "forget":
        changed |= old_index.remove_old(params["indexes"], check_mode=check)
    if not check:
        if params["content"]:  # also the same again, which renews its age
            atomic.write(path, params["content"].encode(), mode=0o644)
        elif stored:
            atomic.remove(path)
    return {"changed": changed}


def _read_chunk_size(directory: Path) -> int:
    """Return the size that the header of the last chunk states; 0 if it cannot be read."""
    try:
        names = DataDirectory(directory).list_newest()
        return read_chunk(directory / names[max(names)]).chunk_size if names else 0
    except (FormatError, OSError):
        return 0


def main() -> None:
    module = DiscreetModule(argument_spec=ARGUMENTS, required_one_of=[("step", "call")], supports_check_mode=True)
    finish(module, lambda: run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
