# SPDX-License-Identifier: GPL-3.0-or-later
---
A table has no owner only before its first lease, while the end is 0 and so has passed:
  - "es_manager/leases.LeaseTable.holder: without `not self._owner`"
