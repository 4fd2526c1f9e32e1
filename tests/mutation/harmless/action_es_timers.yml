# SPDX-License-Identifier: GPL-3.0-or-later
---
The module ignores the checksum in an inspection:
  - "action/es_timers.ActionModule.run_on_posix: without `not self._task.args.get('inspect')` (2)"
