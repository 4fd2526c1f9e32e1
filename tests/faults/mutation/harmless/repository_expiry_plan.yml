# SPDX-License-Identifier: GPL-3.0-or-later
---
A usual interval of one day gives one day either way:
  - "repository/expiry_plan.measure_ages: becomes `DAY <= usual <= _LONGEST_SCHEDULE`"
