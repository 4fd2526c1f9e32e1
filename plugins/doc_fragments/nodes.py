# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the modules that ask the nodes of a cluster, or keep them from stopping."""

from __future__ import annotations


class ModuleDocFragment:
    """``eventstore.cluster.nodes``, and the variants ``.cluster``, ``.exclusive``, ``.alone`` and ``.users``."""

    DOCUMENTATION = r"""
options:
  endpoints:
    description: The nodes of the cluster, if O(cluster) is not given. Managers are ignored.
    type: list
    elements: raw
  cluster_size:
    description: The cluster size, as C(ClusterSize) in the configuration of the nodes.
    type: int
  tls:
    description: TLS settings, as for M(eventstore.cluster.es_gossip_facts). By default, plain HTTP is used.
    type: dict
    suboptions:
      ca:
        description: A file or directory on the controller with the CA certificates.
        type: path
        required: true
  user:
    description: The database user to log in as.
    type: str
    default: admin
  password:
    description: The password of O(user).
    type: str
attributes:
  platform:
    platforms: all
"""

    CLUSTER = r"""
options:
  cluster:
    description: The cluster's connection details. Pass the C(cluster) key of the plan from
      P(eventstore.cluster.es_plan#filter).
    type: dict
    suboptions:
      name:
        description: The cluster name, used in messages and locks.
        type: str
        required: true
      endpoints:
        description: All managers and nodes, as for M(eventstore.cluster.es_gossip_facts).
        type: list
        elements: raw
        required: true
      cluster_size:
        description: The cluster size, as C(ClusterSize) in the configuration of the nodes.
        type: int
      tls:
        description: TLS settings. By default, plain HTTP is used.
        type: dict
        suboptions:
          ca:
            description: A file or directory on the controller with the CA certificates.
            type: str
            required: true
"""

    # CLUSTER with more options, written out: ansible-test and others read it without running this file.
    EXCLUSIVE = r"""
options:
  name:
    description: The C(name) of the node in O(cluster.endpoints). The module runs on its host.
    type: str
    required: true
  data:
    description: The directory of the node's database, C(Db).
    type: path
    required: true
  cluster:
    description: The cluster's connection details. Pass the C(cluster) key of the plan from
      P(eventstore.cluster.es_plan#filter).
    type: dict
    required: true
    suboptions:
      name:
        description: The cluster name, used in messages and locks.
        type: str
        required: true
      endpoints:
        description: All managers and nodes, as for M(eventstore.cluster.es_gossip_facts).
        type: list
        elements: raw
        required: true
      cluster_size:
        description: The cluster size, as C(ClusterSize) in the configuration of the nodes.
        type: int
      tls:
        description: TLS settings. By default, plain HTTP is used.
        type: dict
        suboptions:
          ca:
            description: A file or directory on the controller with the CA certificates.
            type: str
            required: true
      break_lease:
        description: Release the restart lock held by this owner first. The error message shows the owner.
        type: str
      owner:
        description: The owner of the restart lock. Set by the action plugin.
        type: str
"""

    # For the modules that start a single node with a backup.
    ALONE = r"""
options:
  path:
    description: The directory for backups, as for M(eventstore.cluster.es_backup).
    type: path
    default: /var/backups/eventstore
  executable:
    description: The server executable.
    type: path
    required: true
  version:
    description: The version of O(executable).
    type: str
    required: true
  timeout:
    description: Seconds to wait for the node to become leader. The wait continues as long as it reads or writes.
    type: int
    default: 900
"""

    USERS = r"""
options:
  users:
    description: The users to manage. Unlisted users are left unchanged.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The login.
        type: str
        required: true
      password:
        description: The password, required for a new user. A disabled user's password is not compared.
        type: str
      generate_password:
        description:
          - Whether the user has a generated password, which the cluster's hosts keep, and which
            M(eventstore.cluster.es_connection_info) returns.
          - The playbooks generate it for a user of C(eventstore_users). A task of your own can only apply it again.
        type: bool
        default: false
        version_added: 4.0.0
      full_name:
        description: The display name. If omitted, an existing user's is left unchanged and a new user gets the login
          name.
        type: str
      groups:
        description: All groups of the user, such as C($ops). By default they do not change, and a new user has none.
        type: list
        elements: str
      state:
        description: Whether the user can log in, is disabled, or does not exist.
        type: str
        choices: [present, disabled, absent]
        default: present
"""
