# SPDX-License-Identifier: GPL-3.0-or-later
---
A missing password is treated like an empty one:
  - "action/es_replay.ActionModule.work: without `''`"
It only words the line that is printed after the replay:
  - "action/es_replay.ActionModule.work: never `numbers`"
  - "action/es_replay.ActionModule.work: always `numbers`"
  - "action/es_replay.ActionModule.work: never `check`"
  - "action/es_replay.ActionModule.work: always `check`"
quote_name refuses an empty name too, with another hint:
  - "action/es_replay._check_arguments: never `not (params['stream'] and params['group'])`"
  - "action/es_replay._check_arguments: without `params['stream']`"
  - "action/es_replay._check_arguments: without `params['group']`"
