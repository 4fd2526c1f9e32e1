# SPDX-License-Identifier: GPL-3.0-or-later
---
Deleting a directory that does not exist does nothing:
  - "backup/partial_backup.Partial.open: without `self.path.exists()`"
