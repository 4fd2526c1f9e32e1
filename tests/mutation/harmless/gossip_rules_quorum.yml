# SPDX-License-Identifier: GPL-3.0-or-later
---
It only words a problem:
  - "gossip/rules_quorum._report_unreached_majority: always `node.view and node.view.answer.detour`"
  - "gossip/rules_quorum._report_unreached_majority: without `node.view.answer.detour`"
  - "gossip/rules_quorum._report_lost_quorum: without `'none'`"
  - "gossip/rules_quorum.check_agreement: without `'none'`"
Only nodes with a view count as unreached:
  - "gossip/rules_quorum._report_unreached_majority: without `node.view` (2)"
It moves a rough threshold by one byte or one instant:
  - "gossip/rules_quorum.check_follower_lag: becomes `lag >= ALLOWED_LAG_BYTES`"
  - "gossip/rules_quorum.check_read_only_replicas: becomes `lag >= ALLOWED_LAG_BYTES`"
  - "gossip/rules_quorum.check_clock_skew: becomes `cluster.clock_skew_s < members.ALLOWED_SKEW_S`"
