# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    backups - the first command is called "everything" only if no node and no old data have more events. Otherwise the playbook says what the restore
    discards, and prints the commands that keep those events.
  - Advice to delete old data or backups now says that they may hold the only copy of some events.
  - >-
    A new cluster of 24.10.0 to 24.10.4 or 25.0.0 now counts as empty, although its connectors write to ``$$connectors-ctrl``. ``backup_name=latest`` could
    restore its backup, or be refused with ``backup-contested``.
  - restore - a time that a later segment passes again, because the clock has stepped back, is now refused with ``time-ambiguous``.
  - restore - the closing advice now names ``definitions``, because ``users`` does not set the default ACL, projections or subscriptions.
  - A dry run of ``restore``, ``clone``, ``backup_export`` or ``backup_verify`` no longer marks a corrupt backup as ``FAILED``.
  - status - an unmanaged node that cannot be reached is reported as ``QUORUM UNKNOWN``, unless its host shows that it does not run.
