# SPDX-License-Identifier: GPL-3.0-or-later
---
Only the requests of the step offer name a repository:
  - "repair/task.run: without `step == 'offer'`"
