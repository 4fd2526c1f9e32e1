# SPDX-License-Identifier: GPL-3.0-or-later
---
The task fails with the same error, as a result in place of an exception:
  - "action/es_restore_step.ActionModule._walk: never `not (steps.warnings or steps.changed)`"
It only adds an empty list of warnings:
  - "action/es_restore_step.ActionModule.coordinate: always `run.warnings`"
None is read like an empty time:
  - "action/es_restore_step.ActionModule._parse_request: without `''` (2)"
The other keys of a failure are failed and msg, which are set afterwards:
  - "action/es_restore_step._describe_failure: always `name in ('codes', 'remedies')`"
