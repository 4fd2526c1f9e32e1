# SPDX-License-Identifier: GPL-3.0-or-later
---
A backup without a number contributes 0, which is the default anyway:
  - "backup/store.sort_entries: always `backup.sequence`"
The imports are inserted from the newest on, so none continues one that is already in the list:
  - "backup/store.sort_entries: without `not other.is_imported`"
It only saves listing the directory, as each version of the first chunk begins with the same epoch:
  - "backup/store.identify: never `os.path.exists(first)`"
A note that does not exist names no damaged files:
  - "backup/store.Store.read_status: never `failed is None`"
It only asks the disk to delete notes of the same backup that do not exist:
  - "backup/store.Store.forget: always `path.exists()`"
