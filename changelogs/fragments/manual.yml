# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The examples of a condition for followers could run on the leader if the inventory did not tell the nodes' hosts, and failed in a cluster without a
    leader. If you have copied ``master.host != inventory_hostname``, replace it with the condition in the README.
minor_changes:
  - The rules for restarts with ``es_service`` now stand in one chapter, "Restarting with the handler". The chapter on managers has examples of several nodes
    on one host, and of two network interfaces.
