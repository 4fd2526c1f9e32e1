# SPDX-License-Identifier: GPL-3.0-or-later
---
An additional sync only takes longer:
  - "action/es_inspect.ActionModule.run_on_posix: reverses `durable=False`"
  - "action/es_inspect.ActionModule._inspect: reverses `durable=False`"
It only changes the display of progress:
  - "action/es_inspect.ActionModule._finish_export: skips `meter.advance(page['next'] - position)`"
