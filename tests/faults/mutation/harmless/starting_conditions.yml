# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the wording of a refusal:
  - "starting/conditions.report_corruption: never `len(findings) > 3`"
  - "starting/conditions.report_corruption: always `len(findings) > 3`"
  - "starting/conditions.report_corruption: becomes `len(findings) >= 3`"
  - "starting/conditions.check_empty_nodes: always `full`"
  - "starting/conditions.check_empty_nodes: always `unknown`"
  - "starting/conditions.check_empty_nodes: never `full` (2)"
  - "starting/conditions.check_empty_nodes: always `full` (2)"
  - "starting/conditions.check_empty_nodes: never `full` (3)"
  - "starting/conditions.check_empty_nodes: always `full` (3)"
  - "starting/conditions._name_members: always `case.cluster`"
  - "starting/conditions._name_members: without `case.service`"
Both callers have checked this already:
  - "starting/conditions._check_source: without `case.cluster`"
It only asks the other nodes without need:
  - "starting/conditions._may_copy_corruption: without `case.cluster.corrupt`"
