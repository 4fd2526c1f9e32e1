# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    es_user, es_definitions - on 20.10.5, 20.10.6 and 21.10.1, whose nodes can keep a user's old password and rights until they restart, say which changes are
    not yet in force, and print the restart that finishes them. A removed administrator could still write, and the advice of the first ``site`` went in a
    circle. ``status`` lists the defect.
  - >-
    es_user - waits 45 seconds instead of 15 for a change to reach all nodes, because a node can take 20 seconds to read it again.
  - >-
    es_service - makes the switchover with the node's certificate also if only the leader refuses the password.
  - >-
    site playbook - no longer ends in a ``TypeError`` with ``--limit`` on an installed host that has no data.
minor_changes:
  - >-
    es_user - returns ``restart_required``.
