#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_user, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_user
short_description: Manage the users of a cluster and replace the default passwords
version_added: 2.0.0
description:
  - Creates, changes and removes database users. Connects to the leader over HTTP from the controller, and changes only
    what differs. After a change, waits until every reachable node has applied it.
  - Nodes before 4.1, and of 20.10.5, 20.10.6 and 21.10.1, can keep a user's old password and rights until they restart.
    There, the task stores all changes, and fails if a node has not applied them. To find that out, it creates and
    removes a temporary user.
  - If the collection has created the cluster before 23.6 and has given its streams to the group C(clients), each listed
    user except an administrator is also put in that group, for as long as the default ACL names it.
  - Works with 3.x to 26.2. Nodes from 20.6 on that run with C(Insecure) have no users.
  - If O(user) still has the default password, V(changeit), replaces it with O(password) first.
  - Passwords are never returned or logged. Nodes up to 5.x have no TLS for HTTP, so a Linux host of the cluster sends
    them, and gets them through Ansible's connection. If the inventory has no such host, the controller sends them
    unencrypted, and warns.
options:
  user:
    description: The user to log in as. It must be in the group C($admins).
  password: {required: true}
  cluster_size: {version_added: 2.1.0}
  cluster: {version_added: 2.1.0}
extends_documentation_fragment:
  - eventstore.cluster.nodes # first: it says more of the platform
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.nodes.users
  - eventstore.cluster.attributes
"""

EXAMPLES = r"""
- name: Replace the default passwords, and create a user for an application
  eventstore.cluster.es_user:
    endpoints: [192.168.1.11:2113, 192.168.1.12:2113, 192.168.1.13:2113]
    password: "{{ vaulted_password_of_admin }}"
    users:
      - name: ops
        password: "{{ vaulted_password_of_ops }}"
      - name: orders
        full_name: Service of the orders
        groups: [writers]
        password: "{{ vaulted_password_of_orders }}"
      - name: former-employee
        state: absent
  run_once: true
"""

RETURN = r"""
changes:
  description: What was changed, or would be in check mode, a line for each user.
  returned: success
  type: list
  elements: str
  sample: ["ops: password", "orders: created"]
default_passwords:
  description: Users whose password is still V(changeit), apart from those that the task has changed.
  returned: success
  type: list
  elements: str
"""
