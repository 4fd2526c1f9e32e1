# SPDX-License-Identifier: GPL-3.0-or-later
---
A missing or empty directory has no marker, so its checksum is None anyway:
  - "software/installed.is_complete: without `is_free`"
It only syncs the marker twice:
  - "software/installed._provide: reverses `durable=False`"
A path is always true, so one is as good as all:
  - "software/installed.is_complete: sees only the first of `any(home.iterdir())`"
  - "software/installed.is_complete: sees only the last of `any(home.iterdir())`"
