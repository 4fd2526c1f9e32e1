# SPDX-License-Identifier: GPL-3.0-or-later
---
It asks only whether there is a file, and each path is true:
  - "repair/task.CorruptNode.apply: sees only the first of `any(path.iterdir())`"
  - "repair/task.CorruptNode.apply: sees only the last of `any(path.iterdir())`"
