# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    A start, restart or reload by a playbook or role keeps the installed service. Before, ``renew_certificates``, ``move_leader``, ``start`` and others wrote a
    pending version, account or environment into the unit, after which a node could fail at its next start, or be upgraded unnoticed. ``rolling_restart`` still
    applies a pending environment.
  - >-
    ``renew_certificates`` works in a paused upgrade, and gives the certificates to the account with which the node is deployed.
  - >-
    es_service - a task that is refused has written no unit. A restart writes it between the stop and the start.
  - >-
    es_service - a task with ``executable`` is refused if it would drop the account, a variable or an argument without which the node would not start, would
    not join its cluster, or would open another database. Any other such loss causes a warning.
  - >-
    es_service - a restart is refused if it would turn a member into a cluster of one. If the configuration file was changed, the module asks the running nodes
    for their ``ClusterSize``, and no longer takes an omitted ``cluster.cluster_size`` for 1.
  - >-
    The check before a start by systemd says that a file is unreadable. Before, it called an unreadable ``truncate.chk`` incomplete, and advised a repair.
