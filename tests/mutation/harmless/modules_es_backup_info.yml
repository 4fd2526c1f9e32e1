# SPDX-License-Identifier: GPL-3.0-or-later
---
None is read like an empty path:
  - "modules/es_backup_info.run: without `''`"
