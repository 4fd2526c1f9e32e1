# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  This release is for owners of servers from 3.4 to 23.10. ``migrate`` checks which clients the new cluster would cut off, rolls back a switch that fails,
  and accepts a single node. ``upgrade_plan`` ends with the commands for the next hop, and ``restore`` can go back to 22.10 or earlier. If you are in the
  middle of a migration, read the porting guide first.
known_issues:
  - The changes of this release have run on real servers from 3.4.0 to 5.0.11 on Linux. Later versions and Windows have run only with a stand-in.
  - migrate - a rollback has no deadline. If a node hangs on an overloaded host, writes can stop for minutes.
  - migrate - the way back does not recognize every old log that was restored from an earlier snapshot. It can accept a log that is up to 16 MiB too short,
    or that has since grown past the position of the switch.
  - migrate - a new cluster of 5.x has no TLS, so the old cluster's password reaches it unencrypted. The playbook warns of that.
  - backup_verify, migrate - the temporary node runs as root if root owns the host's database.
