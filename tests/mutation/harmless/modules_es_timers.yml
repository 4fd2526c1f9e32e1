# SPDX-License-Identifier: GPL-3.0-or-later
---
It only hides the word None in the output if a command is not set:
  - "modules/es_timers.TimersModule.secrets: without `''`"
Ansible replaces missing settings with the default, and refuses null for an option that has one:
  - "modules/es_timers.TimersModule._log_invocation: without `{}`"
