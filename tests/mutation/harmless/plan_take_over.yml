# SPDX-License-Identifier: GPL-3.0-or-later
---
A node in the state RUNS always has a server:
  - "plan/take_over._check_match: without `match.server`"
  - "plan/take_over._describe_changes: without `match.server`"
The nodes of a host have one version, and the folder of each has it:
  - "plan/take_over._plan_change: without `not change['copy_of']`"
The effective options replace all that are no sections:
  - "plan/take_over._compute_planned_options: always `isinstance(value, dict)`"
Only the advice of the refusal differs:
  - "plan/take_over._report_missing_service: always `other`"
  - "plan/take_over._report_missing_service: never `other`"
