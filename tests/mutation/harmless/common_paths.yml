# SPDX-License-Identifier: GPL-3.0-or-later
---
That name also ends with a dot, which is refused:
  - "common/paths._check_windows_path: without `part == '..'`"
