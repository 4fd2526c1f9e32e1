# SPDX-License-Identifier: GPL-3.0-or-later
---
No two adjacent steps have the same file of their own:
  - "restore/schedule.list_tasks: without `not file`"
It changes only the name of a task with one step:
  - "restore/schedule.list_tasks: without `len(group) > 1`"
  - "restore/schedule.list_tasks: becomes `len(group) >= 1`"
