# SPDX-License-Identifier: GPL-3.0-or-later
---
The start of the active chunk is already among the passed positions:
  - "integrity/tail._find_end: becomes `0 <= chaser <= active.start`"
A writer at the end of the readable records was accepted above, as no valid chaser is ahead of it:
  - "integrity/tail._find_end: becomes `writer < walk.reached`"
Only the wanted positions are looked up, so the others only take memory:
  - "integrity/tail._read_active_chunk: always `last.end in wanted`"
An incomplete chunk has -1 used bytes, and no record ends before its chunk:
  - "integrity/tail._read_active_chunk: without `active.is_complete` (2)"
The walk yields the same records, and then ends at the padding or the footer:
  - "integrity/tail.read_records: never `file.is_complete`"
The start of the last file is in that file, unless its header is unusable, which is a fault of its own:
  - "integrity/tail._check_epoch: becomes `0 <= position <= files[-1].start`"
It asks only whether there is a record, and each record is true:
  - "integrity/tail._is_inside_record: sees only the first of `any(read_records(db, file, position, is_exact=True))`"
  - "integrity/tail._is_inside_record: sees only the last of `any(read_records(db, file, position, is_exact=True))`"
