# SPDX-License-Identifier: GPL-3.0-or-later
---
It runs only during the import, before a mutant is put in; test_upgrade_routes.py checks the resulting table:
  - "upgrade/matrix._build_rolling_edges: without `guide`"
  - "upgrade/matrix._build_rolling_edges: without `measured`"
  - "upgrade/matrix._build_rolling_edges: without `to`"
  - "upgrade/matrix._build_rolling_edges: without `{}`"
No two edges overlap, which a test checks:
  - "upgrade/matrix.find_edge: becomes `max(found, key=lambda known: bool(known.inferred), default=None)`"
A version that is a waypoint has returned before:
  - "upgrade/matrix.find_long_term_release: becomes `waypoint <= version`"
