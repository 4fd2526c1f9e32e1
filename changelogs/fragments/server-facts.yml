# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Advice names 24.10.16 as the newest release of its series.
  - upgrade_plan - says that the upgrade from 21.10 is final after its last switchover.
bugfixes:
  - status - no longer reports ``cannot-replicate`` for a follower of 22.6. Replication changed in that version, and not in 22.10.
  - upgrade_plan - finds past TCP clients in ``log.json``, to which 20.6 to 21.6 write.
  - migrate, rolling_upgrade - compare ``ChunkSize`` with the data from 24.6 on, the first version that obeys it.
  - rolling_upgrade - ``unknown-version`` says to wait for a node that is still starting.
