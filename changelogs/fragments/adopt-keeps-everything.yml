# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - adopt - with ``eventstore_inventory_group``, the cluster is written as that child group of ``eventstore``, so that the file can be used unchanged in an
    inventory with several clusters.
