# SPDX-License-Identifier: GPL-3.0-or-later
---
A sync only takes longer:
  - "host/coordination.RunState.store: reverses `durable=False`"
