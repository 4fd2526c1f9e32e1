# SPDX-License-Identifier: GPL-3.0-or-later
---
It only chooses the text or the advice of a problem, whose code stays the same:
  - "admin/projections.report_stall: never `projection.is_retrying`"
  - "admin/projections.report_stall: always `projection.is_retrying`"
  - "admin/projections.report_stall: never `now.pending_before or now.pending_after`"
  - "admin/projections.report_stall: always `now.pending_before or now.pending_after`"
  - "admin/projections.report_stall: without `now.pending_before`"
  - "admin/projections.report_stall: without `now.pending_after`"
  - "admin/projections.find_projection_problems: never `ALL_STOPPED in projection.reason`"
  - "admin/projections.report_stopped: never `each.name in ran_before`"
  - "admin/projections.report_stopped: always `each.name in ran_before`"
  - "admin/projections._report_not_started: always `projection.status == LOADED`"
