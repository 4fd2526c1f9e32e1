# SPDX-License-Identifier: GPL-3.0-or-later
---
It only tunes the number of samples to the size of the log and of its records:
  - "log/search.find_crossing: never `log.last`"
  - "log/search.find_crossing: becomes `min(STEP_BYTES, step // (2 if largest > STEP_BYTES else SAMPLES))`"
  - "log/search.find_crossing: never `largest > STEP_BYTES`"
  - "log/search.find_crossing: becomes `largest >= STEP_BYTES`"
  - "log/search.find_crossing: becomes `min(largest, record.length)`"
Only a prepare has flags:
  - "log/search._find_start_of_batch: without `record.kind == PREPARE`"
The first record of an explicit transaction never has a number above 0:
  - "log/search._may_reopen: without `record.flags & COMMITTED`"
The search is only repeated:
  - "log/search._find_reopening_write: always `key not in log.cache.deleted`"
Any other write begins with its batch, unless the deleted stream is a metastream or $epoch-information:
  - "log/search._find_reopening_write: without `write.stream == metadata.stream`"
