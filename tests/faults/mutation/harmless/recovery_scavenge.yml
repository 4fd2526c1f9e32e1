# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the progress that is shown:
  - "recovery/scavenge.run: skips `step.add(max(0, activity.count_read_bytes(pids) - start - step.done))`"
  - "recovery/scavenge.run: becomes `min(0, activity.count_read_bytes(pids) - start - step.done)`"
