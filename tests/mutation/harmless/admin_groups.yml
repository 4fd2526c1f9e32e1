# SPDX-License-Identifier: GPL-3.0-or-later
---
The result for 0 is 0 either way:
  - "admin/groups._read_count: becomes `0 <= value < 2 ** 63`"
It only saves a sweep of no requests:
  - "admin/groups.Groups.sample: always `paths`"
