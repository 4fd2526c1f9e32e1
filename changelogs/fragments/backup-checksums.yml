# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Long operations print their progress, rate and time left every 20 seconds. Read-only work on a host ends on Ctrl-C.
  - An interrupted backup resumes, unchanged Bloom filters are linked, and copies wait for the disk once in 16 MiB instead of once in each MiB.
  - The new variable ``eventstore_scavenge_backup`` requires or disables the backup before a scavenge, also for the timer.
  - Large transfers over OpenSSH prefer AES-GCM if the SSH configuration allows it. Exports are streamed over OpenSSH in one pass over the log.
bugfixes:
  - A download with ``eventstore_backup_receive`` is stopped before it fills the disk.
  - >-
    Data loss: a corrupt chunk or index file passed ``backup`` and ``backup_verify``, and could displace the last intact backup. Both now compare the server's
    checksums, as do scheduled backups and ``move_data``. A corrupt node is skipped. The first backup after the upgrade reads the previous one once.
  - "Data loss: retention removed the last backup before a restore if release 2.2.0 or earlier had made it."
  - "``backup`` succeeds again while a host is down, and ignores an inventory variable named ``backup_hosts``."
  - A full or unmounted backup disk no longer stops scavenges, and the backup before a scheduled scavenge no longer displaces a regular one.
  - "``restore --check`` warns instead of failing if the backup can only be in other storage."
  - >-
    ``backup_verify`` no longer fails a large backup for the limit of open files, for a fixed timeout, or because the cluster sets ``MaxAutoMergeIndexLevel``.
  - When a scheduled backup is skipped because the database is empty, the other hosts no longer report that it was made.
