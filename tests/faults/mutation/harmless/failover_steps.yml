# SPDX-License-Identifier: GPL-3.0-or-later
---
The step has no nodes to stop:
  - "failover/steps.plan_swaps: reverses `stops=False` (3)"
When no node is left to demote, only planned voters vote, so each waiting one has a place:
  - "failover/steps.plan_swaps: without `demoted` (3)"
