# SPDX-License-Identifier: GPL-3.0-or-later
---
It also reads records before the limit, which the next line ignores:
  - "database/index_rewind.is_unspoiled: always `chunk.end > limit`"
  - "database/index_rewind.is_unspoiled: becomes `chunk.end >= limit`"
The last indexed record follows the position; without it, the plan would end in an error:
  - "database/index_rewind.plan_rewind: without `record`"
A position without a record is not among the uncommitted ones, so the result is the same:
  - "database/index_rewind.plan_rewind: without `record.position == position`"
It reads further, and finds only more transactions that are cut off and were never indexed:
  - "database/index_rewind._list_uncommitted: becomes `max(low + WINDOW_BYTES, indexed + 1)`"
A transaction that begins at the limit or later has no record before it:
  - "database/index_rewind._list_uncommitted: without `it.transaction < limit`"
  - "database/index_rewind._list_uncommitted: becomes `it.transaction <= limit`"
It changes only the progress that is shown, or how soon an interrupted read ends:
  - "database/index_rewind._list_uncommitted: reverses `read_only=True`"
  - "database/index_rewind._list_uncommitted: skips `meter.advance(high - low)`"
  - "database/index_rewind._TableReader.read_blocks: skips `meter.advance(len(block))`"
