# SPDX-License-Identifier: GPL-3.0-or-later
---
The general case gives the same value as the shortcut, only more slowly:
  - "log/records.parse_record: always `size > 127`"
  - "log/records.parse_record: becomes `size >= 127`"
  - "log/records.parse_record: always `size > 127` (2)"
  - "log/records.parse_record: becomes `size >= 127` (2)"
  - "log/records.parse_record: always `metadata_size`"
