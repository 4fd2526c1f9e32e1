# SPDX-License-Identifier: GPL-3.0-or-later
---
An empty host is part of every name, so the second condition covers it:
  - "gossip/view.Target.label: without `self.host`"
Every trusted view has gossip:
  - "gossip/view.ClusterView.__init__: without `view.gossip` (2)"
A node with an entry of its own, or a claim to lead, has the view from which that was read:
  - "gossip/view.ClusterView.never_formed: without `node.view`"
  - "gossip/view.ClusterView._may_be_single: without `node.view`"
  - "gossip/view.ClusterView._is_in_sync: without `node.view`"
  - "gossip/view._info_fits: without `node.view`"
Without a name the address has an empty host, and no server advertises that for HTTP:
  - "gossip/view.ClusterView._find_listed: without `target.server_name`"
A claimant whose /info fits its gossip is the leader in both:
  - "gossip/view.ClusterView._find_master: without `node.own.is_master`"
Without a leader no node is in sync:
  - "gossip/view.ClusterView._has_quorum: without `self.master is not None`"
