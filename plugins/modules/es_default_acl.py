#!/usr/bin/python
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin es_default_acl, which does all of the work on the controller."""

from __future__ import annotations

DOCUMENTATION = r"""
module: es_default_acl
short_description: Set the default ACL of streams
version_added: 2.1.0
description:
  - Sets who may read, write and delete the streams that have no access control list (ACL) of their own. Works over HTTP
    from the controller, and changes only what differs.
  - Permissions that you do not set stay as they are, except for O(user_streams.write_metadata). In a new database
    everyone has all permissions on user streams, and C($admins) on system streams. Members of C($admins) always have
    all permissions.
  - Nodes from 20.6 on need C(EnableAtomPubOverHttp=true). The module refuses nodes that run with C(Insecure), which
    enforce no ACL.
  - The module warns if a name is neither a user nor a group, and if stream policies replace ACLs.
options:
  user_streams:
    description: The default ACL of all streams whose name does not begin with C($).
    type: dict
    suboptions: &permissions
      read:
        description: Users and groups that may read events. C($all) is everyone, and an empty list only C($admins).
        type: list
        elements: str
      write:
        description: Users and groups that may write events and create streams.
        type: list
        elements: str
      delete:
        description: Users and groups that may delete a stream.
        type: list
        elements: str
      read_metadata:
        description: Users and groups that may read the metadata of a stream, which contains its own ACL.
        type: list
        elements: str
      write_metadata:
        description: Users and groups that may change a stream's metadata, and so truncate it or set its ACL. If you do
          not set it, it is left only to those that are in each of your lists for reading, writing and deleting.
        type: list
        elements: str
  system_streams:
    description: The default ACL of all streams whose name begins with C($). They contain users and projections.
    type: dict
    suboptions: *permissions
extends_documentation_fragment:
  - eventstore.cluster.nodes # first: it says more of the platform
  - eventstore.cluster.nodes.cluster
  - eventstore.cluster.attributes
"""

EXAMPLES = r"""
- name: Let only two services write events
  eventstore.cluster.es_default_acl:
    endpoints: [192.168.1.11:2113, 192.168.1.12:2113, 192.168.1.13:2113]
    password: "{{ vaulted_password_of_admin }}"
    user_streams:
      write: [orders, invoicing]
      delete: []
  run_once: true
"""

RETURN = r"""
changes:
  description: The permissions that were changed, or would be in check mode.
  returned: success
  type: list
  elements: str
  sample: ["default ACL of streams: user_streams.write, user_streams.delete"]
"""
