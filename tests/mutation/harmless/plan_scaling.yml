# SPDX-License-Identifier: GPL-3.0-or-later
---
A start that makes a split brain possible always lowers the number of common nodes:
  - "plan/scaling._is_safe: without `step.action != START`"
