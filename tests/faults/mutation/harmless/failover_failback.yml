# SPDX-License-Identifier: GPL-3.0-or-later
---
It only takes longer, as it reads the chunks that it would have linked unread:
  - "failover/failback.rewind: reverses `verify=False`"
No record and no epoch precede position 0, so the log is refused all the same:
  - "failover/failback._plan_common_part: without `shared`"
  - "failover/failback._plan_common_part: always `shared`"
Without an earlier record, the module fails before it has given the empty node a file:
  - "failover/failback._plan_common_part: always `last`"
The cut still keeps only bytes that the leader has, and the next check refuses a log whose epochs are archived:
  - "failover/failback._plan_common_part: without `offers[0]['epoch']`"
It replaces a journal that lists no files by another one that lists none:
  - "failover/failback.undo: always `found.journal.coming`"
