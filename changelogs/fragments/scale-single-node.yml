# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    scale - converts a single node to a cluster of three and back, from 20.6 on, with one restart and without losing an
    acknowledged write. ``upgrade_plan`` mentions this as a way to run 26.2 without a licence.
bugfixes:
  - >-
    site - refuses to give a stopped single node the configuration of a cluster, or a stopped member of a cluster that of a single node.
    Either could lose acknowledged events.
