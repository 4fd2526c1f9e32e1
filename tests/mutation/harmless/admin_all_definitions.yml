# SPDX-License-Identifier: GPL-3.0-or-later
---
Admin treats None like an empty password:
  - "admin/all_definitions.apply_users_and_definitions: without `''`"
  - "admin/all_definitions.apply_users_and_definitions: without `''` (2)"
