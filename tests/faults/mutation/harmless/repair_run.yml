# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only whether a progress line states the transferred bytes:
  - "repair/run.RepairRun.stage: never `files`"
  - "repair/run.RepairRun.stage: always `files`"
The host treats None like an empty path, and reads no error log:
  - "repair/run.RepairRun._locate_node: without `''`"
It only saves reading the gossip, as the result without other nodes is false anyway:
  - "repair/run.RepairRun._is_another_node_waiting: never `not others`"
Without a leader no node counts as in sync, so there is no quorum either:
  - "repair/run.RepairRun._list_leaders: without `not cluster.master`"
