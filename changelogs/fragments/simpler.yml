# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - manager - answers JSON at ``/gossip``, whatever format is asked for, and no longer logs differences between clocks, which ``status`` and the metrics show.
