# SPDX-License-Identifier: GPL-3.0-or-later
---
A history without a time has no position either, and so had begun at every record:
  - "choice/target_choice._warn_of_missing_events: without `log.history.began`"
