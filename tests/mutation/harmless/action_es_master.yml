# SPDX-License-Identifier: GPL-3.0-or-later
---
None is treated like an empty host name or password:
  - "action/es_master.ActionModule.work: without `''`"
  - "action/es_master.ActionModule.work: without `''` (2)"
  - "action/es_master.ActionModule.work: without `''` (3)"
It only words the announcement:
  - "action/es_master.ActionModule._plan_restart: never `self._task.check_mode`"
  - "action/es_master.ActionModule._plan_restart: always `self._task.check_mode`"
A node counts as the leader only by its own answer, so it has a target:
  - "action/es_master.ActionModule._plan_restart: always `node.target`"
