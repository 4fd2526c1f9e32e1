# SPDX-License-Identifier: GPL-3.0-or-later
---
It only bounds the time and memory that parsing takes:
  - "log/deletions.read_limits: without `record.size > _LONGEST_BYTES`"
  - "log/deletions.read_limits: without `not _LIMIT.search(record.data)`"
  - "log/deletions._parse_leniently: always `len(data) <= _LONGEST_LENIENT_BYTES`"
For re.sub, None is an empty replacement:
  - "log/deletions._parse_leniently: without `b''`"
