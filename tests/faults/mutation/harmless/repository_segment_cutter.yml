# SPDX-License-Identifier: GPL-3.0-or-later
---
The log begins with an epoch at position 0, so there is always a chunk, and a record before the end of a chunk:
  - "repository/segment_cutter.Branch._find_start: without `not chunk`"
  - "repository/segment_cutter.Branch._find_start: without `last`"
Inside a chunk that is not scavenged, the previous record ends where the epoch begins:
  - "repository/segment_cutter.Branch._find_start: without `chunk.end != epoch.position`"
Without a record, both ways return None and True:
  - "repository/segment_cutter.Branch._find_last_record: without `record`"
