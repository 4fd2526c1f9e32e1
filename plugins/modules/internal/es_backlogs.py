#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_backlogs, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_backlogs
short_description: Internal - Check persistent subscriptions before the first node is stopped
version_added: 2.5.0
description:
  - Fails if the play will stop the leader, and the election would make a persistent subscription skip events.
    M(eventstore.cluster.es_service) makes the same check, but only when the other nodes have been restarted.
  - Does nothing if the cluster has no leader, or runs a version before 20.6.
  - Reads the variables C(preflight_plan), C(eventstore_admin_user), C(eventstore_admin_password) and
    C(allow_skipped_events).
options:
  user:
    description: Any user of the database.
  password:
    description: The password of O(user). Only used over TLS. Without it, the user of the variables is taken.
  stopping:
    description: The hosts whose nodes the play will stop.
    type: list
    elements: str
    default: []
  restore:
    description: Whether the play restores all nodes. The module then warns of the groups at risk, and does not fail.
    type: bool
    default: false
  wait:
    description: Seconds to wait for the groups to drain.
    type: float
    default: 15.0
extends_documentation_fragment:
  - eventstore.cluster.nodes # first: it says more of the platform
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.attributes
attributes:
  diff_mode: {support: none}
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
codes:
  description: The problem code C(subscription-would-skip).
  returned: if a group would skip events
  type: list
  elements: str
"""
