# SPDX-License-Identifier: GPL-3.0-or-later
---
The choice of a set-aside log depends only on the name of its directory:
  - "choice/undo.find: reverses `is_time=False`"
