# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Messages, task names and tables use the words of the manual, host, restart lock and corrupt, instead of machine, lease and damaged. Problem codes,
    variables, return values and metrics keep their names. Adapt scripts that match the text of a message or the name of a task.
