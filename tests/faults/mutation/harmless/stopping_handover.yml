# SPDX-License-Identifier: GPL-3.0-or-later
---
A cluster without a leader has no quorum:
  - "stopping/handover.check_switchover: without `cluster.master is None`"
  - "stopping/handover._await_election: without `now.master is None`"
A switchover needs several nodes in sync, and then each has its own gossip entry with an epoch:
  - "stopping/handover._restore: always `node.own`"
  - "stopping/handover._get_epoch: always `own`"
