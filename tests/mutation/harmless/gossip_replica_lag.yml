# SPDX-License-Identifier: GPL-3.0-or-later
---
The constant is replaced by itself:
  - "gossip/replica_lag.Meter._find_reached: never `False`"
  - "gossip/replica_lag.Meter._find_reached: always `True`"
