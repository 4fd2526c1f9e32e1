# SPDX-License-Identifier: GPL-3.0-or-later
---
The segments have no gap, so the next loop drops all that follow the one which reaches the position:
  - "stored/stored_logs.StoredLog.cut: always `each.start < end`"
  - "stored/stored_logs.StoredLog.cut: becomes `each.start <= end`"
A segment from before the takeover is neither the last before the time nor in the history of the first after it:
  - "stored/stored_logs._list_without_old_sites: without `each.ticks < takeover.ticks`"
A time since 1970 has over 6e17 ticks, which is more than any position:
  - "stored/stored_logs._end_with_point: without `not point.is_time`"
