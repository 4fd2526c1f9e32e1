# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    rolling_upgrade, full_stop_upgrade - nodes now rebuild their index when they leave 3.8 or earlier, when they go from 3.x to 4.0, and before 21.10 or later
    if they still have an index table of 3.8 or earlier. With the old index, 3.9 and 4.0 could lose streams, hard-deleted streams came back from 4.0 on, and
    22.10 did not start. The dry run estimates the time and the disk space.
  - >-
    **If you have already upgraded a cluster from 3.x, rebuild its indexes.** For one host after the other, run ``stop --limit HOST``, delete the file
    ``indexmap`` in the node's index directory, run ``start --limit HOST``, and wait until ``status`` shows the node in sync. Events that were appended to a
    hard-deleted stream since are hidden afterwards. See "Rebuilding the indexes" in the upgrade guide.
