# SPDX-License-Identifier: GPL-3.0-or-later
---
The other tasks of the block are copied too, which only takes longer:
  - "common/action.Action.run_step: reverses `exclude_tasks=True`"
