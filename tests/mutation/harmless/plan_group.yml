# SPDX-License-Identifier: GPL-3.0-or-later
---
A play has a host, and with only, one outside the group was refused before:
  - "plan/group.check_group: without `not only`"
Only the wording of the refusal differs:
  - "plan/group.check_single_cluster: never `own`"
