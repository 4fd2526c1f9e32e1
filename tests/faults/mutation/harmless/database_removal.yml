# SPDX-License-Identifier: GPL-3.0-or-later
---
The gate then gets only paths that do not exist, and removes nothing:
  - "database/removal.remove: never `descriptor is None`"
  - "database/removal.remove: always `parent is not None`"
