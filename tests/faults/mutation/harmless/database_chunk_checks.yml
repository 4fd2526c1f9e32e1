# SPDX-License-Identifier: GPL-3.0-or-later
---
The chunk is only read again:
  - "database/chunk_checks.check_range: always `path not in known`"
It changes only the progress that is shown:
  - "database/chunk_checks.check_last_of_backup: reverses `reports_progress=False`"
  - "database/chunk_checks._matches_checksum: reverses `reports_progress=False`"
