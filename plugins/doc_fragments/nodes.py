# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the modules that ask the nodes of a cluster, or keep them from stopping."""

from __future__ import annotations


class ModuleDocFragment:
    """``eventstore.cluster.nodes``, and the variants ``.cluster``, ``.exclusive``, ``.alone`` and ``.users``."""

    DOCUMENTATION = r"""
options:
  endpoints:
    description: The nodes of the cluster, unless O(cluster) has them. Managers are ignored.
    type: list
    elements: raw
  cluster_size:
    description: The cluster size, as C(ClusterSize) in the configuration of the nodes.
    type: int
  tls:
    description: How to ask over TLS, as for M(eventstore.cluster.es_gossip_facts). By default, plain HTTP is used.
    type: dict
    suboptions:
      ca:
        description: A file or directory on the controller with the certificates of the CAs.
        type: path
        required: true
  user:
    description: A user of the database.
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
    description: The cluster, as the plan of P(eventstore.cluster.es_plan#filter) has it in C(cluster).
    type: dict
    suboptions:
      name:
        description: The name of the cluster, in messages and locks.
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
        description: How to ask over TLS. By default, plain HTTP is used.
        type: dict
        suboptions:
          ca:
            description: A file or directory on the controller with the certificates of the CAs.
            type: str
            required: true
"""

    # CLUSTER with more options, written out: ansible-test and others read it without running this file.
    EXCLUSIVE = r"""
options:
  name:
    description: The C(name) of the node in O(cluster.endpoints). The module runs on its machine.
    type: str
    required: true
  data:
    description: The directory of the node's database, C(Db).
    type: path
    required: true
  cluster:
    description: The cluster, as the plan of P(eventstore.cluster.es_plan#filter) has it in C(cluster).
    type: dict
    required: true
    suboptions:
      name:
        description: The name of the cluster, in messages and locks.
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
        description: How to ask over TLS. By default, plain HTTP is used.
        type: dict
        suboptions:
          ca:
            description: A file or directory on the controller with the certificates of the CAs.
            type: str
            required: true
      break_lease:
        description: The owner of a lease to release first. The refusal names the owner.
        type: str
      owner:
        description: The owner of the lease. Set by the action plugin.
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
    description: The program of the node.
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
    description: The users. Others stay as they are.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: The login.
        type: str
        required: true
      password:
        description: The password, required for a new user. That of a disabled user is not compared.
        type: str
      full_name:
        description: The name for readers. By default it does not change, and a new user gets the login.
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
