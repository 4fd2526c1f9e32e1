# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - restore - on Linux, each node keeps the chunks and index tables that are already right. Going back a few minutes takes the time and space of one chunk and
    one index table, whatever the size of the database. It derives no backup and starts no extra node, so ``backup_timeout`` no longer applies to it.
minor_changes:
  - restore, clone - missing files go straight to the data directory. A host no longer gets a copy of the backup in ``eventstore_backup_dir``.
  - restore, clone - disk space and the open files limit are checked before anything is copied, also by ``--check``. The preview shows what each node keeps, reads
    and transfers. With ``restore_discard``, a backup that does not fit beside the old data replaces them.
  - restore, clone - the server's checksums are verified during the copy, and a corrupt file is taken from another copy of the backup.
  - promote - returning nodes keep their log and index up to the promotion, and copy only what was written since.
  - status - shows the disk space that ``before-restore-TIME`` directories hold, and how to free it.
bugfixes:
  - restore - a wrong clock on the controller no longer makes ``restore_until`` choose the log of a replaced history or of the old site.
  - restore - with ``--limit``, a corrupt chunk was left in place if the node had not written since the backup.
  - restore - ``--check`` no longer needs ``stop_cluster`` on a cluster of one node.
  - restore - the active chunk has its disk space allocated, as the server expects.
