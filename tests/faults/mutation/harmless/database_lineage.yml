# SPDX-License-Identifier: GPL-3.0-or-later
---
It sets the end to the value that it has:
  - "database/lineage.Lineage.common_end: becomes `epoch.gap_start <= end`"
