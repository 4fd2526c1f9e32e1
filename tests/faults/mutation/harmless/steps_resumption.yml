# SPDX-License-Identifier: GPL-3.0-or-later
---
An empty point is invalid, and the handler then returns the name of the backup too:
  - "steps/resumption.name_point: always `until`"
The histories without a target, original and unknown, have no time either, so they fail the next condition:
  - "steps/resumption.check_latest_is_meant: without `name.target`"
