# SPDX-License-Identifier: GPL-3.0-or-later
---
The same work is noticed earlier, by at most the second in which a node that has joined settles:
  - "starting/joining.Joining.wait: without `missing` (2)"
A node that is no target is known only from gossip, so it has an entry:
  - "starting/joining.Joining._is_copying: without `node.member`"
