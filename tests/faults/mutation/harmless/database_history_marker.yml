# SPDX-License-Identifier: GPL-3.0-or-later
---
Leaving the with block also closes the pipe and waits for the process:
  - "database/history_marker.given_up: skips `guard.communicate()`"
None is never among the noted markers:
  - "database/history_marker.record: without `present`"
