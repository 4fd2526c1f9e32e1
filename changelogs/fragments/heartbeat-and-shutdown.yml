# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``status`` and ``backups`` show each host's last heartbeat, and report ``job-failed`` if its command fails. The metric ``eventstore_machine_job_failed``
    includes the heartbeat. The command gets the proxy and the CA of the repository.
  - >-
    ``site`` confirms continuous backup, the restore drill and the heartbeat. It warns if ``MaxAutoMergeIndexLevel`` is raised or removed, because the node then
    rebuilds its index.
bugfixes:
  - >-
    Continuous backup uploads the end of the log when its host is shut down in order. If the storage hangs, this delays the shutdown by 25 seconds. Run ``site``
    to update the unit.
  - >-
    ``site`` refuses a heartbeat that the shell would run in the background, as with an unquoted ``&`` in its address. Such a call was killed, but logged as
    sent. For ``eventstore_backup_send``, ``site`` warns.
  - >-
    A full data disk, or a failure that a backup job could not store, silences the heartbeat and fails ``check --backups``.
  - >-
    The job ``send`` keeps failing while the host's newest backup is corrupt and was never sent. Its retry used to succeed, which ended the alarm.
  - >-
    If a restore drill finds a wrong index, it prints the commands that rebuild the index. Its earlier advice backed up the same index again.
  - >-
    A backup of a new, empty cluster points to the restore, instead of ``claim_repository``, which such a cluster is refused.
