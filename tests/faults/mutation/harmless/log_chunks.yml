# SPDX-License-Identifier: GPL-3.0-or-later
---
The chunk is refused either way, in other words:
  - "log/chunks.require_readable: without `chunk.first < 0`"
  - "log/chunks.Reader.walk: becomes `FRAME_BYTES <= length <= room - at`"
The two positions differ here:
  - "log/chunks.Reader.walk: becomes `expected <= position < end`"
It changes only how the file is divided into reads:
  - "log/chunks.Reader.walk: never `room - at >= 4`"
  - "log/chunks.Reader.walk: becomes `room - at > 4`"
  - "log/chunks.Reader.walk: becomes `max(4 * wanted, BLOCK_BYTES)`"
In a readable chunk, no offset is larger than its record's position, so the walk ends at the same record:
  - "log/chunks.Reader.seek: never `self._chunk.is_scavenged` (2)"
The walk begins at another record that is not after the wanted one:
  - "log/chunks.Reader._look_up_in_map: becomes `self._chunk.start + relative <= position`"
  - "log/chunks.Reader._look_up_in_map: becomes `found <= before`"
  - "log/chunks.Reader._search_record_start: becomes `high - start >= _SAME_HIGH_BYTES`"
  - "log/chunks.Reader.find_streams: never `self._chunk.is_scavenged`"
The search begins at byte 8, so it never finds byte 0:
  - "log/chunks.Reader._search_record_start: becomes `(found := block.rfind(pattern, POSITION_AT + 2, hit)) > 0`"
A large record is confirmed either by its two lengths or, more slowly, by parsing it:
  - "log/chunks.Reader._has_record: never `BLOCK_BYTES < length <= self.used - offset`"
  - "log/chunks.Reader._has_record: becomes `BLOCK_BYTES <= length <= self.used - offset`"
  - "log/chunks.Reader._has_record: becomes `BLOCK_BYTES < length < self.used - offset`"
The walk applies the limit too, so at worst more bytes are searched:
  - "log/chunks.Reader.find_streams: never `limit < self._chunk.end`"
  - "log/chunks.Reader.find_streams: always `limit < self._chunk.end`"
  - "log/chunks.Reader.find_streams: becomes `limit <= self._chunk.end`"
It only tunes when the walk gives way to the next search:
  - "log/chunks.Reader.find_streams: becomes `offset >= hit`"
  - "log/chunks.Reader.find_streams: never `misses > _MISSES`"
  - "log/chunks.Reader.find_streams: always `misses > _MISSES`"
  - "log/chunks.Reader.find_streams: becomes `misses >= _MISSES`"
