# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a change the endpoints are equal, so it only saves a copy:
  - "deployed/following.follow_addresses: never `not find_changes(plan, looks)`"
Only an unknown server has no options, and it is not followed:
  - "deployed/following._follow_node: without `{}`"
