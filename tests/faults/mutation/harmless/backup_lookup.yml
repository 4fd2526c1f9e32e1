# SPDX-License-Identifier: GPL-3.0-or-later
---
No backup has an empty name:
  - "backup/lookup.check_exists: without `name`"
