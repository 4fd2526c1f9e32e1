# SPDX-License-Identifier: GPL-3.0-or-later
---
A base has an epoch, and a safe start above 0 follows the first epoch:
  - "choice/spans._find_unscavenged_ranges: always `previous`"
Without an epoch, the record before it is None too:
  - "choice/spans._list_holes: without `epoch is None`"
