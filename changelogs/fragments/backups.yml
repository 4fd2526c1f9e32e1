# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A backup notes its history and its master keys. Retention keeps the last backup of each history, and a restore checks the keys before the stop.
  - "``backup_name=latest`` restores the newest backup. ``eventstore_backup_list`` names the backups in other storage."
  - "``restore`` takes ``-e lost=<hosts>``, and with ``--limit`` restores one node of a cluster with an archive."
  - The playbook ``scavenge`` and its timer make a backup first where backups are scheduled; ``-e scavenge_backup=false`` leaves it out.
  - The timer makes no backup of an empty cluster while there are backups of an earlier database. ``status`` says so if a cluster was never backed up.
  - "``backup`` warns of a store that other accounts can read, and of one without hard links, where it now checks the space for a full copy."
bugfixes:
  - "``restore`` refuses an archive in any spelling, also in the environment or a JSON file, and an ``Index`` that is the directory of the data."
  - "``restore --check`` no longer approves a backup that may not exist. For one in other storage it needs ``eventstore_backup_list``."
  - "``restore --limit`` finds the backup on another machine also where logins are made of ``inventory_hostname``."
  - A restore moves the time of the last scavenge aside, and those of the last backups if it brings another database. Restored files have the mode 0640.
  - Backups that a timer of release 2.0 makes after a newer playbook ``backup`` has run no longer count as the oldest ones.
  - Each playbook that writes timers installs the program that they run. It names a send or receive command of release 2.0 that has several steps.
  - The commands that send and receive backups find programs in ``/usr/local/bin`` and ``/snap/bin`` under sudo.
  - "``backup_verify`` and ``clone`` pass on the variables for licence and encryption. A verification that runs out of time does not mark the backup as failed."
  - "``backup`` and ``scavenge`` use the deployed directories while the inventory names new ones."
  - On Windows, ``backup`` and ``restore`` no longer fail while a node writes a table of its index.
