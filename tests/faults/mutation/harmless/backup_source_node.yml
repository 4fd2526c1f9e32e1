# SPDX-License-Identifier: GPL-3.0-or-later
---
A server that answers has been asked, so it has a target:
  - "backup/source_node.require_restorable: without `server.target`"
A quorum implies a leader, and a leader that answers without a quorum has been refused above:
  - "backup/source_node.require_restorable: without `cluster.has_quorum`"
  - "backup/source_node.require_restorable: without `cluster.master`"
