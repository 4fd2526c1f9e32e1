# SPDX-License-Identifier: GPL-3.0-or-later
---
The header is read again, and the remembered one is still used:
  - "database/data_directory.DataDirectory.follow_log: without `cache.get(key)`"
After the last file there is no gap to skip, so both branches give its number:
  - "database/data_directory.DataDirectory.list_chunks: never `is_last`"
It adds the blocks of subdirectories to a size that is only shown:
  - "database/data_directory._measure_disk_usage: always `path.is_file()`"
