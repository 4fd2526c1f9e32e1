# SPDX-License-Identifier: GPL-3.0-or-later
---
After Ctrl-C, the step runs to its end, which changes no file:
  - "importing/imported_backup.run: reverses `read_only=True`"
  - "importing/imported_backup._verify_chunks: reverses `read_only=True`"
The log has at least its epoch:
  - "importing/imported_backup._plan_backup: always `log.last`"
It only saves verifying a chunk twice:
  - "importing/imported_backup._verify_chunks: without `chunk.name not in skipped`"
