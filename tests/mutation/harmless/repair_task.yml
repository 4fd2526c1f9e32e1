# SPDX-License-Identifier: GPL-3.0-or-later
---
Only the requests of the step offer name a repository:
  - "repair/task.run: without `step == 'offer'`"
It asks only whether there is a file, and each path is true:
  - "repair/task._execute_plan: sees only the first of `any(path.iterdir())`"
  - "repair/task._execute_plan: sees only the last of `any(path.iterdir())`"
