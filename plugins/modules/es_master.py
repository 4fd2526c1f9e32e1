#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_master, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_master
short_description: Make another node the leader (switchover)
version_added: 2.0.0
description:
  - From 20.6 on, the leader resigns. The module then checks that another node has won the election and that all nodes
    are back in sync.
  - It succeeds only when the gossip lists one leader, because some clients cannot connect otherwise. Beside a read-only
    replica, a former leader whose disk hangs stays listed, and the module then makes one more election.
  - Up to 5.x a leader cannot resign. The module then changes nothing, checks that the requested node would win the
    election, and returns the host to restart. The playbook C(eventstore.cluster.move_leader) restarts it.
  - Not needed before a restart, because the playbooks do the same before they stop a leader.
options:
  wait:
    description: Seconds to wait for persistent subscriptions to drain before each resignation. If the election would
      still make a group skip events, the task fails, unless the variable C(allow_skipped_events) names that group.
    type: float
    default: 15.0
    version_added: 2.4.0
  user:
    description: A user in the group C($admins) or C($ops).
  password:
    description: The password of O(user). Only used over TLS.
  machine:
    description: The C(host) of the endpoint that should become leader. By default any but the current one.
    type: str
  cluster: {version_added: 2.1.0}
extends_documentation_fragment:
  - eventstore.cluster.nodes # first: it says more of the platform
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
"""

EXAMPLES = r"""
- name: Make the node of node2 the leader
  eventstore.cluster.es_master:
    cluster: "{{ preflight_plan.cluster }}"
    password: "{{ eventstore_admin_password }}"
    machine: node2
  run_once: true
"""

RETURN = r"""
before:
  description: The leader before the task.
  returned: success
  type: str
  sample: node1/database
after:
  description: The leader after the task. Empty in check mode and if RV(restart) is set.
  returned: success
  type: str
restart:
  description: The host to restart, for nodes up to 5.x; otherwise empty.
  returned: success
  type: str
"""
