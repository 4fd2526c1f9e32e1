# SPDX-License-Identifier: GPL-3.0-or-later
---
More is mirrored than the store reads, which only takes longer:
  - "windows/backups.WindowsStore._look: always `store.NOTES in folders`"
  - "windows/backups.WindowsStore._look: always `entry.name.endswith(store.FAILED)`"
  - "windows/backups.WindowsStore._look: always `not entry.database`"
The value is that constant already:
  - "windows/backups.WindowsMachine.find_activity: always `True`"
An empty answer decodes to no bytes:
  - "windows/backups.WindowsSource._read_piece: always `said`"
A path is always true, so one is as good as all:
  - "windows/backups.WindowsMachine.find_activity: sees only the first of `any(db.glob('*.scavenge.tmp'))`"
  - "windows/backups.WindowsMachine.find_activity: sees only the last of `any(db.glob('*.scavenge.tmp'))`"
  - "windows/backups.WindowsStore._refuse_foreign: sees only the first of `any(self.path.glob(f'*/{backup_manifest.MANIFEST}'))`"
  - "windows/backups.WindowsStore._refuse_foreign: sees only the last of `any(self.path.glob(f'*/{backup_manifest.MANIFEST}'))`"
