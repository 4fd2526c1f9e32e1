#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: es_promotion
short_description: Internal - Decide on the steps of playbook promote, and do those on the log of a node
version_added: 2.3.0
description:
  - Reads the plan from the variable C(preflight_plan), and the hosts from C(preflight_look).
  - It stops and starts nothing. M(eventstore.cluster.es_service) does that.
extends_documentation_fragment:
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
options:
  state:
    description:
      - What is done.
      - V(seen) describes the log of the node. Register the result as C(promotion_seen).
      - V(decided) runs once for all hosts. Asks the nodes, and refuses or returns the steps.
      - V(compared) finds the events that only this node has. Register the result as C(promotion_compared).
      - V(told) runs once for all hosts. Prints how many events only the old site has.
      - V(aside) moves the data of the stopped node aside.
      - V(rewound) follows V(aside), and gives the node the part of its old log that O(kept) has too, with O(history).
      - V(measured) fails if the node is empty, and a log of O(size) does not fit on its disk.
      - V(marked) gives the log of the stopped node a new history.
      - V(released) removes the hold of a node that stays stopped.
      - V(awaited) runs once for all hosts. Waits until the nodes in O(follow) have the log of the leader.
    type: str
    required: true
    choices: [seen, decided, compared, told, aside, rewound, measured, marked, released, awaited]
  is_stopped:
    description: With V(decided), that this run has stopped all nodes since it looked at the hosts.
    type: bool
    default: false
  follow:
    description: With V(awaited), each host and whether its node is to vote.
    type: dict
  kept:
    description: With V(compared), RV(kept) of the decision.
    type: dict
  is_aside:
    description: With V(compared), that the log is the one that was put aside last.
    type: bool
    default: false
  history:
    description: The name of the history that the node begins or joins.
    type: str
  size:
    description: With V(measured), the bytes of the leader's log.
    type: int
    version_added: 2.5.0
  proposal:
    description: With V(marked), the number above which the next epoch begins.
    type: int
  config:
    description: The configuration file of the node. The action plugin sets it from the plan.
    type: path
  data:
    description: Its C(Db). The action plugin sets it from the plan.
    type: path
  index:
    description: Its C(Index). The action plugin sets it from the plan.
    type: path
  version:
    description: Its version. The action plugin sets it from the plan.
    type: str
  hold_owner:
    description: The owner as which this run holds the node. The action plugin sets it.
    type: str
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
log:
  description: The end, the last epoch, the history and the last event of the log.
  returned: with V(seen)
  type: dict
time:
  description: The Unix time of the host.
  returned: with V(seen)
  type: float
  version_added: 2.4.0
own:
  description: The events that only this node has, and where they are.
  returned: with V(compared)
  type: dict
steps:
  description: For each step its C(line), the hosts that it C(stops) and C(starts), and those that then C(follow).
  returned: with V(decided)
  type: list
  elements: dict
current:
  description: The hosts whose log goes on, the best one first.
  returned: with V(decided)
  type: list
  elements: str
stops:
  description: The hosts whose nodes are stopped together before the steps.
  returned: with V(decided)
  type: list
  elements: str
returning:
  description: Those of them whose data go aside.
  returned: with V(decided)
  type: list
  elements: str
returned:
  description: The hosts that have returned in an earlier run, and still keep their old data.
  returned: with V(decided)
  type: list
  elements: str
left_stopped:
  description: The hosts whose nodes are not started, because their log is corrupt.
  returned: with V(decided)
  type: list
  elements: str
  version_added: 2.4.0
runs_hooks:
  description: Whether the hooks of C(eventstore_turn) run.
  returned: with V(decided)
  type: bool
  version_added: 2.4.0
new:
  description: The hosts that have no node yet.
  returned: with V(decided)
  type: list
  elements: str
is_full_stop:
  description: Whether all nodes are stopped, and the planned voters elect their first leader.
  returned: with V(decided)
  type: bool
fork:
  description: The C(history) and the C(proposal) that the logs get, and the C(hosts) of these logs; else empty.
  returned: with V(decided)
  type: dict
kept:
  description: The end and the last epochs of the best log; empty if it cannot be read.
  returned: with V(decided)
  type: dict
cluster:
  description: The option C(cluster) of the other modules, without the lost hosts.
  returned: with V(decided)
  type: dict
unconfirmed:
  description: The problem that the name of the cluster has to be typed; else empty.
  returned: with V(decided)
  type: list
  elements: dict
outcome:
  description: The lines with which the playbook ends.
  returned: with V(decided)
  type: list
  elements: str
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ...module_utils.host.module import finish
from ...module_utils.recovery.failover import logs

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "state": {
        "type": "str",
        "required": True,
        "choices": [
            "seen",
            "decided",
            "compared",
            "told",
            "aside",
            "rewound",
            "measured",
            "marked",
            "released",
            "awaited",
        ],
    },
    "kept": {"type": "dict"},
    "is_aside": {"type": "bool", "default": False},
    "history": {"type": "str"},
    "size": {"type": "int"},
    "proposal": {"type": "int"},
    "config": {"type": "path"},
    "data": {"type": "path"},
    "index": {"type": "path"},
    "version": {"type": "str"},
    "hold_owner": {"type": "str"},
    # Read by the action plugin.
    "is_stopped": {"type": "bool", "default": False},
    "follow": {"type": "dict"},
}
RULES: dict[str, t.Any] = {"required_if": [("state", "marked", ("history",)), ("state", "awaited", ("follow",))]}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True, **RULES)
    finish(module, lambda: logs.run(module.params, check=module.check_mode))


if __name__ == "__main__":
    main()
