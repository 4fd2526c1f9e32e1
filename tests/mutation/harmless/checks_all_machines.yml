# SPDX-License-Identifier: GPL-3.0-or-later
---
It only decides whether the advice names the host:
  - "checks/all_machines._collect_problems: always `hints.count(problem['hint']) == 1`"
  - "checks/all_machines._collect_problems: never `hints.count(problem['hint']) == 1`"
