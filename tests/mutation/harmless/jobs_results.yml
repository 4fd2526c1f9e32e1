# SPDX-License-Identifier: GPL-3.0-or-later
---
atomic.remove accepts a missing file:
  - "jobs/results.forget: always `os.path.lexists(path)`"
