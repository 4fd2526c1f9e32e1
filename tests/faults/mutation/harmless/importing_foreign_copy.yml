# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the order of the databases in a refusal:
  - "importing/foreign_copy.find_database: skips `subdirectories.sort()`"
It repeats the walk before it, with the same result:
  - "importing/foreign_copy.find_intact_log: without `last != chunks[-1]`"
An incomplete chunk of the chain is not scavenged and lies after the limit, so the option has no effect:
  - "importing/foreign_copy.find_intact_log: reverses `is_intact=False`"
Without a cut the chunk is whole, so its checksum is compared later anyway:
  - "importing/foreign_copy.find_intact_log: without `log.end < readable`"
  - "importing/foreign_copy.find_intact_log: becomes `log.end <= readable`"
A file that is read only in part has no matching MD5 either:
  - "importing/foreign_copy.matches_checksum: without `checksums.is_complete`"
A chunk without a successor is the last one, which is verified anyway unless truncate.chk discards it:
  - "importing/foreign_copy._ChunkFiles._choose_complete: without `chunk.last + 1 in self._versions`"
It only saves reading or parsing a chunk:
  - "importing/foreign_copy._ChunkFiles.is_intact: always `chunk.name not in self._is_intact`"
  - "importing/foreign_copy._ChunkFiles.is_intact: without `chunk.is_complete`"
  - "importing/foreign_copy._find_last_epoch: always `_contains(chunk, _EPOCH_KEY)`"
  - "importing/foreign_copy._contains: always `text in block or text in carried + block[:len(text)]`"
The first missing number is not among the files:
  - "importing/foreign_copy._ChunkFiles._report_gap: becomes `number >= first`"
No record lies between the two positions:
  - "importing/foreign_copy._find_last_batch_end: becomes `min(end, earliest)`"
