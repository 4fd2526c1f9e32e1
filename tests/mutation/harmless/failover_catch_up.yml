# SPDX-License-Identifier: GPL-3.0-or-later
---
A cluster with quorum has a leader:
  - "failover/catch_up.await_log: without `cluster.master`"
