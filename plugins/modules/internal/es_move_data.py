#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_move_data
short_description: Internal - Copy the data of database nodes to their planned directories
version_added: 2.1.0
description:
  - Compares C(Db) and C(Index) in the configuration files of a host with those in O(nodes). Where they differ,
    copies the data to the planned directories. The old copy stays.
  - While a node runs, copies only the files that it never changes again, which is nearly all of a large database. Run
    the module again after the node has stopped to copy the rest, then write the configuration and start the node. The
    playbook C(eventstore.cluster.move_data) does this on one host after the other.
  - Fails if the planned configuration differs in anything else, if a disk has too little space, or if a planned
    directory has another database or index. If it is the present directory under another name, nothing is copied.
  - Fails if a running node has other data open than its configuration names.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: Checks everything and copies nothing.}
options:
  nodes:
    description: The database nodes of the host, as the plan has them.
    type: list
    elements: dict
    required: true
  files:
    description: The configuration files of the host, as for M(eventstore.cluster.es_config).
    type: list
    elements: dict
    required: true
  version:
    description: The version of the nodes.
    type: str
    required: true
  hold_owner:
    description: The run that has stopped the nodes for the move. The module fails if that run does not hold them any
      more. The action plugin sets it.
    type: str
    default: ""
    version_added: 2.3.0
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
moves:
  description: The directories that move.
  returned: success
  type: list
  elements: dict
  contains:
    from:
      description: Where the data were.
      type: str
    to:
      description: Where the data are copied to.
      type: str
former:
  description: What may be removed when the nodes run in the planned directories. A whole directory is named only if
    nothing else is in it.
  returned: success
  type: list
  elements: str
size:
  description: The bytes that were still to be copied.
  returned: success
  type: int
"""

import typing as t

from ...module_utils.host.module import DiscreetModule, finish, require_yaml
from ...module_utils.recovery import move_data
from ...module_utils.service.starting import holds
from ...module_utils.service.units import planned

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "nodes": {"type": "list", "elements": "dict", "required": True},
    "files": {"type": "list", "elements": "dict", "required": True},
    "version": {"type": "str", "required": True},
    "hold_owner": {"type": "str", "default": ""},
}


def run(params: t.Mapping[str, t.Any], *, check: bool) -> dict[str, t.Any]:
    """Copy the data to the planned directories, and return the result of the module."""
    nodes = params["nodes"]
    _require_holds(params)
    movers = [mover for node in nodes if (mover := move_data.plan_move(node, nodes)) and mover.moved_directories]
    if movers:
        move_data.require_same(params["files"], params["version"])
    size = sum(mover.check_and_measure() for mover in movers)
    in_use = _list_paths_in_use(nodes)
    former = [line for mover in movers for line in mover.advise_on_removal(in_use)]
    if not check:
        for mover in movers:
            mover.copy()
        _require_holds(params)  # a node that was started and stopped meanwhile has more than the copy
    moves = [{"from": str(moved.old), "to": str(moved.new)} for mover in movers for moved in mover.moved_directories]
    return {
        "changed": bool(movers),
        "moves": moves,
        "former": former,
        "size": size,
        "diff": {
            "before": {"data": [move["from"] for move in moves]},
            "after": {"data": [move["to"] for move in moves]},
        },
    }


def _require_holds(params: t.Mapping[str, t.Any]) -> None:
    for node in params["nodes"]:
        holds.require_own(node["config"], params["hold_owner"])


def _list_paths_in_use(nodes: t.Sequence[t.Any]) -> list[str]:
    """Return the paths that the nodes need after the move, which the operator must not be advised to remove."""
    paths: list[str] = []
    for place in map(planned.locate_data, nodes):
        paths += [place.db, place.index]
    for node in nodes:
        paths += [node["config"], *node.get("directories", ())]
    return paths


def main() -> None:
    module = DiscreetModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    require_yaml(module)
    finish(module, lambda: run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
