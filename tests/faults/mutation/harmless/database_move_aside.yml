# SPDX-License-Identifier: GPL-3.0-or-later
---
It moves no file, and syncs once more:
  - "database/move_aside.clear: always `first`"
