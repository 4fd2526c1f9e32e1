# SPDX-License-Identifier: GPL-3.0-or-later
---
compares is false without a pid:
  - "service/task._report: without `pid` (2)"
  - "service/task._report: without `pid` (3)"
