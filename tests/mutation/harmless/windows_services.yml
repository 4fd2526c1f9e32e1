# SPDX-License-Identifier: GPL-3.0-or-later
---
Neither 0 nor None is a known start mode:
  - "windows/services.read_settings: without `0`"
