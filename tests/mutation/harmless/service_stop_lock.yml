# SPDX-License-Identifier: GPL-3.0-or-later
---
None is refused like an empty list:
  - "service/stop_lock._name_locks: without `[]`"
It only changes the line that is printed while waiting:
  - "service/stop_lock._lock: without `'one that has only just begun'`"
