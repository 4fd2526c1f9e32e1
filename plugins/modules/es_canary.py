#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_canary, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_canary
short_description: Write a new event and read it from every node
version_added: 2.0.0
description:
  - Fails if the leader does not acknowledge a new event at once, or if a node that answers does not have it soon after.
    A cluster can look healthy in gossip and still fail to acknowledge writes.
  - Writes one small event each time to the stream C(eventstore.cluster-canary).
  - Requires the HTTP API for events, which from 20.6 on must be enabled with C(EnableAtomPubOverHttp).
options:
  user:
    description: A user who may write to the stream.
  password:
    description: The password of O(user). Without it, the event is written anonymously, which 3.x and 4.x permit.
  required:
    description: Whether the task fails if the event is not written. If not, RV(event) is empty.
    type: bool
    default: true
  cluster_size: {version_added: 2.1.0}
  cluster: {version_added: 2.1.0}
extends_documentation_fragment:
  - eventstore.cluster.nodes # first: it says more of the platform
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.attributes
attributes:
  check_mode: {details: Writes nothing and only checks that there is a leader.}
  diff_mode: {support: none}
"""

EXAMPLES = r"""
- name: Check that the cluster acknowledges writes
  eventstore.cluster.es_canary:
    endpoints: [192.168.1.11:2113, 192.168.1.12:2113, 192.168.1.13:2113]
  run_once: true
"""

RETURN = r"""
event:
  description: The path and the ID of the event.
  returned: success
  type: str
  sample: /streams/eventstore.cluster-canary/7 5a1a8395-94ee-40c1-bf93-aa757b5887f8
nodes:
  description: The nodes that have the event, the leader first.
  returned: success
  type: list
  elements: str
  sample: [node2/database, node1/database, node3/database]
"""
