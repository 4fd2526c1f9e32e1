#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_definitions, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_definitions
short_description: Internal - Set users, the default ACL, projections and subscriptions together
version_added: 2.1.0
description:
  - Does the work of M(eventstore.cluster.es_user), M(eventstore.cluster.es_default_acl),
    M(eventstore.cluster.es_projection) and M(eventstore.cluster.es_subscription), in this order. It checks all entries
    against the cluster before it writes the first one.
  - Refuses an unknown key, and suggests the closest valid one.
  - With O(users), it replaces the default password of O(user) by O(password), and refuses to leave another default
    password in place. In check mode it logs in with the default password while that is still set.
options:
  users:
    description: The users, as in O(eventstore.cluster.es_user#module:users).
    type: list
    elements: dict
    default: []
  default_acl:
    description: The default ACL, with the keys O(eventstore.cluster.es_default_acl#module:user_streams) and
      O(eventstore.cluster.es_default_acl#module:system_streams).
    type: dict
  projections:
    description: The projections, as in O(eventstore.cluster.es_projection#module:projections).
    type: list
    elements: dict
    default: []
  subscriptions:
    description: The persistent subscriptions, as in O(eventstore.cluster.es_subscription#module:subscriptions).
    type: list
    elements: dict
    default: []
  reset:
    description: The projections that may be reset, as in O(eventstore.cluster.es_projection#module:reset).
    type: list
    elements: str
    default: []
extends_documentation_fragment:
  - eventstore.cluster.nodes # first: it says more of the platform
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.attributes
"""

EXAMPLES = "# Internal: only the playbooks and roles of this collection use this plugin.\n"

RETURN = r"""
changes:
  description: What was changed, or would be in check mode, a line for each entry.
  returned: success
  type: list
  elements: str
  sample: ["user orders: created", "projection order-count: query"]
"""
