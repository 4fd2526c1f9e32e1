# SPDX-License-Identifier: GPL-3.0-or-later
---
Edges lead only to later versions, so the routes are the same:
  - "upgrade/routes._list_routes: always `start < waypoint < end`"
  - "upgrade/routes._list_routes: becomes `start < waypoint <= end`"
  - "upgrade/routes._list_routes: becomes `start <= waypoint < end`"
Only the wording of the refusal differs:
  - "upgrade/routes._name_newest: always `newest`"
  - "upgrade/routes._name_newest: becomes `min((waypoint for waypoint in matrix.WAYPOINTS if waypoint.series =...`"
  - "upgrade/routes._refuse_downgrade: always `costs`"
  - "upgrade/routes._refuse_downgrade: always `way_out`"
No hop leads to the same or an older version:
  - "upgrade/routes._refuse_unreachable: becomes `waypoint >= start`"
  - "upgrade/routes._refuse_unreachable: without `waypoint > start`"
A route to a later version has a hop, so each one is true:
  - "upgrade/routes._refuse_unreachable: sees only the first of `any(_list_routes(start, waypoint))`"
  - "upgrade/routes._refuse_unreachable: sees only the last of `any(_list_routes(start, waypoint))`"
