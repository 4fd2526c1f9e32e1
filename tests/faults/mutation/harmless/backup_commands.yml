# SPDX-License-Identifier: GPL-3.0-or-later
---
It narrows a type. The output is always a pipe:
  - "backup/commands.run: without `program.stdout`"
