# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - With ``eventstore_backup_drill_dir``, each verification of the repository starts an isolated node on the latest state. ``status`` and the metrics show the
    last drill and an estimate for a full restore.
  - With ``eventstore_managed`` set to ``false``, the collection backs up a single node that somebody else runs, such as a container, without changing it.
    ``adopt`` writes such an inventory.
  - The playbook ``backup_export`` writes a verified data directory from a backup or a point in time. It needs no deployed node, and neither does ``backups``.
minor_changes:
  - The playbook ``status`` compares the repository with the log. With ``status_require_backups``, it fails if backups do not work.
  - Segments are stored in directories by position and time, so that restores and new leaders list only what they need. Release 2.5.0 does not see these
    segments.
bugfixes:
  - A rehearsal, a staging cluster or a rebuilt cluster that shared the repository could become ``latest``. Competing logs are now refused until one is named
    or claimed with ``claim_repository``.
  - The time at risk no longer restarts at an election, and no longer looks safe after the repository has lost its files.
  - A backup that was made just as the node completed a chunk could have too short an active chunk.
  - A restore accepted a segment of another log if it began exactly at the start of a chunk.
  - A corrupt segment was reported only by the verification that read it. It is now marked in the repository, so ``status`` and later verifications report it
    until continuous backup has uploaded its events again.
  - A corrupt backup on a host kept ``restore_until`` from using the intact copy in the repository, so it could take an earlier state from another backup.
