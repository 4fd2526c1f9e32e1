# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A backup notes the history of its data. Retention keeps the last backup of each history, also when the log has grown past it since a restore.
bugfixes:
  - Backups that a timer of release 2.0 makes after a newer playbook ``backup`` has run no longer count as the oldest ones.
