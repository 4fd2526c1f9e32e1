# SPDX-License-Identifier: GPL-3.0-or-later
---
It decides only on an explanation for -v:
  - "steps/run.RestoreRun.measure_node: never `found.cost is None`"
  - "steps/run.RestoreRun.measure_node: always `found.cost is None`"
