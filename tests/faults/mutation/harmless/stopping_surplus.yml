# SPDX-License-Identifier: GPL-3.0-or-later
---
A node that is alive or was seen to end has a gossip entry:
  - "stopping/surplus._check_count: without `node.member`"
  - "stopping/surplus._is_at: without `node.member`"
A live voter is counted whether or not it has also ended:
  - "stopping/surplus._has_just_ended: without `node.is_alive`"
The limits are estimates:
  - "stopping/surplus._has_just_ended: becomes `age_s <= RETURN_S`"
  - "stopping/surplus._has_just_ended: becomes `age_s <= JUST_ENDED_S`"
