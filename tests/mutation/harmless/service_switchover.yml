# SPDX-License-Identifier: GPL-3.0-or-later
---
A node is in sync only by its own answer, so it is a target:
  - "service/switchover._ends_leadership: without `node.target`"
None is converted to false too:
  - "service/switchover.hand_over: without `False`"
