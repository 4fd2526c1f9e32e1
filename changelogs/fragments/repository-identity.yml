# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - site, scale, replace - a run that leaves hosts out begins no backup repository, a host remembers its repository when the storage's key changes, and a
    change of ``eventstore_backup_repository`` warns of the backups that stay behind.
