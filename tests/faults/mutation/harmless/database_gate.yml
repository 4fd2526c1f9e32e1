# SPDX-License-Identifier: GPL-3.0-or-later
---
It searches the processes for no file, and finds none:
  - "database/gate._find_users: without `not files`"
It makes another walk with the same settings:
  - "database/gate._Walk._visit_subdirectory: without `self._only_known` (4)"
