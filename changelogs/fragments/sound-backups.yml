# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - backups - new playbook, which lists the backups of all machines, and says when each was verified and sent.
  - status - shows the age of the last backup, copy and verification, also on the page, and failed jobs without a manager or an exporter.
  - metrics - ``eventstore_machine_job_failed`` has the label ``timer``, as Prometheus renames ``job``. The alerts for backups also fire if there has
    never been a backup, a copy or a verification.
bugfixes:
  - backup - the order of backups no longer comes from the clock, and retention keeps the last backup of another database or with a longer log.
  - backup - links no file that was found damaged, and refuses without quorum or if the disk of ``eventstore_backup_dir`` is not mounted.
  - backup, restore - ``-vvv`` no longer prints the data of a backup that goes through the controller, and large files go in pieces.
  - timers - only machines with the schedule are chosen, and the next one makes the backup if the first does not. A backup may take longer than 12
    hours. Jobs go on after a reboot, and run in the night in which the clocks go forward. The leader lets the followers scavenge first.
  - timers, restore - a failing step fails ``eventstore_backup_send`` and ``eventstore_backup_receive``, which now run with ``-e`` and ``-o pipefail``.
    Neither command is logged. A receive command that brings no whole backup leaves nothing.
