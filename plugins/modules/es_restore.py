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
  - The playbook C(eventstore.cluster.restore) does this on all machines, and stops and starts the nodes.
  - Fails if a running server would start the node meanwhile, or would replace the log of the backup with its own.
  - After an interruption, the next run finishes the work.
extends_documentation_fragment:
  - eventstore.cluster.attributes
  - eventstore.cluster.nodes.cluster
attributes:
  check_mode: {details: "Checks the backup, but not whether a server runs."}
  diff_mode: {support: none}
options:
  name:
    description: The C(name) of the node in O(cluster.endpoints). The module runs on its machine.
    type: str
    required: true
  state:
    description:
      - V(restored) replaces the data of the node with the backup.
      - V(copied) copies the backup next to the data, so that V(restored) then takes only a moment. The node can run.
      - V(fetched) copies the backup from this machine to the directory O(fetch) on the controller.
      - V(finished) records that the restore O(history) has finished. It changes no data.
    type: str
    choices: [fetched, copied, restored, finished]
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
    description: A directory on the controller with backups, for a machine that does not have the backup in O(path).
    type: str
    version_added: 2.1.0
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
  version:
    description: The version that will start with the data.
    type: str
    required: true
  cluster: {required: true}
"""

EXAMPLES = r"""
- name: Restore this machine's node
  eventstore.cluster.es_restore:
    name: node1/database
    backup: 20261218T201501Z-node2-database
    data: /var/lib/eventstore
    version: 4.1.4
    cluster:
      name: orders
      endpoints: "{{ preflight_plan.endpoints }}"
"""

RETURN = r"""
position:
  description: The log position up to which the backup has all events.
  returned: unless O(state=finished)
  type: int
size:
  description: The size of the backup in bytes.
  returned: unless O(state=finished)
  type: int
previous:
  description: The directory of the old data, empty if they were those of the backup.
  returned: if O(state=restored), except in check mode
  type: str
  sample: /var/lib/eventstore/before-restore-20261219T081512Z
"""

import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.backup import choice, copying, restoring, store
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip import election, query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.module import DiscreetModule, finish, require_yaml
from ansible_collections.eventstore.cluster.plugins.module_utils.operations.backup import require_readable
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data, history
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.policy import SWEEP_TIMEOUT_S

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["fetched", "copied", "restored", "finished"], "default": "restored"},
    "backup": {"type": "str", "required": True},
    "path": {"type": "path", "default": store.DIRECTORY},
    "fetch": {"type": "str"},  # read by the action plugin
    "data": {"type": "path", "required": True},
    "index": {"type": "path"},
    "config": {"type": "path"},
    "history": {"type": "str"},
    "version": {"type": "str", "required": True},
    "cluster": query.CLUSTER,
}


def run(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    """Bring the data of the node to ``state``, and return the result of the module."""
    db, config, name = params["data"], params["config"], params["history"]
    index = params["index"] or os.path.join(db, copying.INDEX)
    if params["state"] == "finished":
        is_unfinished = bool(history.read_unfinished(config))
        if not check:
            history.note_unfinished(config, "")
        return {"changed": is_unfinished}
    if name and name.split() != [name]:
        raise ServiceError(f"expected a name without spaces, found {name!r}", where="history")
    if config:
        data.require_own(config, db, index, refused="Nothing was restored")
    backups = store.Store(params["path"], params["cluster"]["name"])
    backup = choice.require_backup(backups, params["backup"])
    require_readable(backup, params["version"])
    restorer = restoring.Restorer(db, index, backup)
    result: dict[str, t.Any] = {"position": backup.position, "size": backup.size}
    if backup.cluster != params["cluster"]["name"]:
        result["warnings"] = [
            f"{backup.name} is a backup of {backup.cluster}, whose passwords work in it, and whose connectors write to "
            "their targets. Playbook eventstore.cluster.clone restores it without them"
        ]
    is_copied = params["state"] == "copied"
    mark = history.read_mark(db)
    is_done = bool(mark and mark.history == name) if name else restorer.is_done
    if is_done or (is_copied and restorer.is_copied):
        return {**result, "changed": False, **({} if is_copied or check else {"previous": ""})}
    if check:
        copying.require_whole(backup)
        return {**result, "changed": True}
    with copying.lock_directory(Path(db), "another restore of this node is in progress"):
        if is_copied:
            restorer.copy()
            return {**result, "changed": True}
        require_stopped(params, backup)
        restorer.copy()
        require_stopped(params, backup)
        return {**result, "changed": True, "previous": put(restorer, params)}


def put(restorer: restoring.Restorer, params: t.Mapping[str, t.Any]) -> str:
    """Replace the data with the copy and record its history; return the directory of the old data."""
    db, config, name = params["data"], params["config"], params["history"]
    mark = history.read_mark(db)
    if not name:  # the node gets its log from the others, so its history stays
        kept = mark or next(iter(history.read_noted(config) if config else ()), None)
        previous = restorer.put()
        if kept:
            history.record(config, db, kept)
        return previous
    if config:
        history.note_unfinished(config, name)
    if data.find(db) and (not mark or mark.history == identity.ANY_HISTORY):
        # If the operator copies the old data back, this mark replaces the new one.
        history.record(config, db, history.make_mark(identity.ORIGINAL, params["version"]))
    previous = restorer.put()
    history.record(config, db, history.make_mark(name, params["version"]))
    return previous


def require_stopped(params: t.Mapping[str, t.Any], backup: store.Backup) -> None:
    """Raise ServiceError if a running server would use or replace the data."""
    pids = procfs.find_writers(params["data"], procfs.all_pids())
    if pids:
        raise ServiceError(
            f"nothing was restored: process {', '.join(map(str, pids))} has the database in {params['data']} open",
            where=params["name"],
            hint="Stop it with playbook eventstore.cluster.stop",
        )
    given = params["cluster"]
    targets, sweeper = query.read_endpoints(given["endpoints"], names=True), query.build_sweeper(given["tls"])
    host = next((target.host for target in targets if target.name == params["name"]), "")
    size = given["cluster_size"]
    cluster = election.await_election_end(lambda: view.ClusterView(query.ask(targets, SWEEP_TIMEOUT_S, sweeper), size))
    choice.require_restorable(cluster, host, backup.position)


def main() -> None:
    module = DiscreetModule(
        argument_spec=ARGUMENTS, required_if=[("state", "finished", ["config"])], supports_check_mode=True
    )
    require_yaml(module)
    finish(module, lambda: run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
