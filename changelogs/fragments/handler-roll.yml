# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - es_service - a restart without ``executable`` starts stopped nodes first, and accepts a node that stays outside a cluster without quorum. A role with
    ``serial`` can build a new cluster with this handler.
  - es_service - warns if a persistent subscription has fewer consumers after a switchover than before it.
  - status - reports the known defect that a persistent subscription can stop delivering events for 23.10 too.
bugfixes:
  - es_service - a node that fails to start or rejoin now ends the task's restarts in that cluster, with the code ``roll-ended``. Before, a bad change took down
    every node that the quorum could spare.
  - es_service - refusals name the option ``cluster.override`` correctly, and do not suggest playbooks that the inventory cannot run.
