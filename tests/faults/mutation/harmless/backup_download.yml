# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only the progress display:
  - "backup/download._download: skips `step.add(max(0, before - free - step.done))`"
  - "backup/download._download: becomes `min(0, before - free - step.done)`"
