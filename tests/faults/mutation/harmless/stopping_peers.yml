# SPDX-License-Identifier: GPL-3.0-or-later
---
Only a node that was asked has its own gossip entry:
  - "stopping/peers.ClusterClient.sizes: without `node.target`"
A sweep without requests finds nothing:
  - "stopping/peers.ClusterClient.sizes: without `new`"
