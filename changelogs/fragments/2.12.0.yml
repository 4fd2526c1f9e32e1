# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  This release is for clusters that have been in use for a while. The everyday playbooks work after a reboot, beside a hung node, a full disk or a replica that
  is down, and ``status`` notices a log that stands still. The checks before a stop count only nodes that can acknowledge a write. If you have migrated to 21.10
  or later with release 2.11.0, read the porting guide: you may have to rebuild the stream existence filter.
minor_changes:
  - upgrade_plan, rolling_upgrade, full_stop_upgrade - messages say "upgrade" instead of "hop". Return values and codes keep their names.
known_issues:
  - Some changes of this release have run on real servers of 4.1.4 and 5.0.11 on Linux. The others, later versions and Windows have run only with a stand-in.
  - status - does not warn on Windows of a node that could not start again.
  - backup_verify, migrate - the temporary node runs as root if root owns the host's database.
  - migrate - a new cluster of 5.x has no TLS, so the old cluster's password reaches it unencrypted. The playbook warns of that.
  - >-
    migrate - the way back does not recognize every old log that was restored from an earlier snapshot. It can accept a log that is up to 16 MiB too short, or
    that has since grown past the position of the switch.
