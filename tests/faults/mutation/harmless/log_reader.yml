# SPDX-License-Identifier: GPL-3.0-or-later
---
The two ends differ here:
  - "log/reader.Log.is_active: becomes `chunk.end >= self.end`"
The search for an empty text yields every record, only more slowly:
  - "log/reader.Log._walk_chunks: always `text`"
Seeking the end of a chunk gives the same offset, only more slowly:
  - "log/reader.Log.walk_back: never `end >= self._ends[number]`"
  - "log/reader.Log.walk_back: becomes `end > self._ends[number]`"
The position before an epoch of the log always has a chunk:
  - "log/reader.Log.find_before_epoch: without `chunk`"
  - "log/reader.Log.find_before_epoch: without `chunk` (2)"
It reads one more chunk, whose point is too early and is dropped:
  - "log/reader.Log.find_scavenge_point: becomes `chunk.end >= after`"
The same epoch is then found by the slower search:
  - "log/reader.Log._read_last_epoch: becomes `self.end < self._last_epoch < self.written`"
  - "log/reader.Log._skip_later_epochs: becomes `position > self.end`"
The chain from the next epoch leads to the same one, and any other record ends the attempt:
  - "log/reader.Log._skip_later_epochs: without `record.position == position`"
