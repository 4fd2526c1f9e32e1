# SPDX-License-Identifier: GPL-3.0-or-later
---
A default ACL always exists, so look returns all ten rights:
  - "admin/streams.DefaultAcl.check: without `{}`"
  - "admin/streams.DefaultAcl.changes: without `{}`"
  - "admin/streams.DefaultAcl.changes: without `not found`"
Only an absent subscription has no wanted state, and that case has returned before:
  - "admin/streams.Subscription.changes: without `{}`"
