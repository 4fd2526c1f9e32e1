#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_health, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_health
short_description: Internal - Find full disks and stalled consumers
version_added: 2.1.0
description:
  - Asks the nodes for what gossip does not show, such as free disk space and faulted projections. Adds it to the fact
    C(es_gossip) from M(eventstore.cluster.es_gossip_facts).
  - Reads the plan from the variable C(preflight_plan).
  - A projection counts as faulted after 10 seconds under the same leader, and as stalled if it has work and makes no
    progress for that time. The variable C(status_watch) changes the time for stalls.
  - Reports a licence that is invalid or expires within 30 days, unless the role C(preflight) has already warned of it.
  - Checks that the subscription groups in C(quorum_health.consuming) still have a consumer.
options:
  user:
    description: Any user of the database. To enable projections, a user of the group C($admins) or C($ops).
    type: str
    default: admin
  password:
    description: The password of O(user), which is sent only over TLS, or with O(support) from the leader's own host.
      Without it, nodes from 23.6 on report nothing unless they run with C(Insecure), and those from 5.0 on report only
      the free space.
    type: str
  enable:
    description: Projections to enable again if they are faulted or stalled. V(*) stands for all of them.
    type: list
    elements: str
    default: []
  support:
    description: Whether to report versions whose support by the vendor has ended or ends within 90 days, and known
      defects that an upgrade would fix. Also checks every persistent subscription.
    type: bool
    default: false
extends_documentation_fragment:
  - eventstore.cluster.attributes
  - eventstore.cluster.attributes.facts
attributes:
  diff_mode: {support: none}
  platform: {platforms: all}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
running:
  description: The projections that run.
  returned: success
  type: list
  elements: str
consuming:
  description: The persistent subscriptions that have a consumer, as C(STREAM::GROUP).
  returned: success
  type: list
  elements: str
  version_added: 2.4.0
enabled:
  description: The projections that were enabled again, and run.
  returned: success
  type: list
  elements: str
problems:
  description: What was found. RV(ansible_facts.es_gossip) has these problems too.
  returned: success
  type: list
  elements: dict
  sample:
    - code: disk-full
      text: the disk of node1/database has 12 MiB left, and the next chunk takes 256 MiB
      hint: Free space there, or make the disk larger
      where: ""
ansible_facts:
  description: The facts, with what was found.
  returned: success
  type: dict
  contains:
    es_gossip:
      description: The fact of M(eventstore.cluster.es_gossip_facts). C(healthy) and C(problems) include what was found.
        C(members) have C(free_bytes), the free space on the disk of their data, or null. C(needs_user) says whether
        something stayed unknown because O(password) is missing, and C(unchecked) lists what else did.
      type: dict
"""
