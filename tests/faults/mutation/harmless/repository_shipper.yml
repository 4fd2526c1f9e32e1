# SPDX-License-Identifier: GPL-3.0-or-later
---
Only the segments of this log's epochs were kept, so each has a span:
  - "repository/shipper.Shipper._choose_start: without `span`"
At a distance of 0, both positions are the same:
  - "repository/shipper.Shipper._choose_start: becomes `0 <= self._backup_end - furthest <= _BACKLOG_BYTES`"
It only shortens the list, as join ignores the segments that end at or before the position:
  - "repository/shipper.Shipper._skip_stored: always `each.end > self.position`"
  - "repository/shipper.Shipper._skip_stored: becomes `each.end >= self.position`"
From the end of the log on, there is either no chunk or the active one, from which nothing more is cut:
  - "repository/shipper.Shipper.read_next: without `self.position < branch.log.end`"
  - "repository/shipper.Shipper.read_next: becomes `self.position <= branch.log.end`"
