# SPDX-License-Identifier: GPL-3.0-or-later
---
It only changes the sentence about a corrupt hold:
  - "starting/holds.Hold.__str__: never `self.operation == UNKNOWN`"
It only adds a needless sentence to the hint; the commands stay the same:
  - "starting/holds._report_hold: always `restore`"
  - "starting/holds._report_hold: always `finish and (not (hold.version or hold.arguments or hold.limit))`"
  - "starting/holds._report_hold: without `finish`"
  - "starting/holds._report_hold: without `not (hold.version or hold.arguments or hold.limit)`"
  - "starting/holds._report_hold: without `hold.version`"
  - "starting/holds._report_hold: without `hold.arguments`"
  - "starting/holds._report_hold: without `hold.limit`"
