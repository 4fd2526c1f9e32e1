# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The manual has a new chapter on inventories, jump hosts and AWX. The porting steps for 2.5.0 and earlier are now in
    ``changelogs/older_porting_guide.rst``, and the porting guide states the version policy.
bugfixes:
  - The manual no longer understates the cost of raising or removing ``MaxAutoMergeIndexLevel``, which always makes a node rebuild its index. Its sizing advice
    now includes the disk that a drill needs.
