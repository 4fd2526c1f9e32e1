# SPDX-License-Identifier: GPL-3.0-or-later
---
A seed that others know as a member is never taken for a manager, so it only adds names to a message:
  - "gossip/rules_membership._find_views_listing: without `member.is_unresolved_seed`"
The caller passes only servers with a trusted view:
  - "gossip/rules_membership._is_dead_to_peers: without `node.view`"
Only a manager can have a trusted view without its own entry, and there are no managers from 20.x on:
  - "gossip/rules_membership._is_dead_to_peers: without `node.own`"
No node is surplus unless as many as ClusterSize were asked and are in sync:
  - "gossip/rules_membership.check_unexpected_member: always `are_all_given`"
