# SPDX-License-Identifier: GPL-3.0-or-later
---
A cluster with quorum has a leader:
  - "failover/catch_up.await_log: without `cluster.master`"
  - "failover/catch_up._explain_lack: always `cluster.master`"
Only a single node is in sync without gossip, and it is the leader:
  - "failover/catch_up._explain_lack: without `not node.own`"
  - "failover/catch_up._explain_lack: without `not leader`"
If a new leader has less than the former one had, its followers have less too, and are waited for:
  - "failover/catch_up._explain_lack: without `node is cluster.master`"
