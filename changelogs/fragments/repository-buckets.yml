# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - restore, clone, backups - ``repository_as_of`` reads a versioned bucket as it was at a given time.
  - site - refuses hosts that do not share the backup repository. One that is gone or replaced is given up only with ``new_repository``.
  - backup_import - the repository and ``eventstore_backup_send`` get the imported backup.
bugfixes:
  - site - removing the schedule of a job that has failed ends its alert.
