# SPDX-License-Identifier: GPL-3.0-or-later
---
The search for a scavenge uses only the two directories:
  - "backup/node_backup.LocalMachine.find_activity: reverses `in_memory=False`"
It only saves listing the chunks when there is no fault:
  - "backup/node_backup._list_hidden_corruption: always `faults`"
It only saves reading the keys when none is needed:
  - "backup/node_backup._find_master_keys: always `needed`"
It can only add a warning about a link in the mirror of a Windows host:
  - "backup/node_backup._list_warnings: always `backups.disk.is_local`"
