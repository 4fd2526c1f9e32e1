# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not run ahead is sent when its answer is needed:
  - "windows/files.prefetch: skips `host.prefetch(*parts)`"
  - "windows/files.write: never `backup` (2)"
  - "windows/files.write: always `backup` (2)"
  - "windows/files.write: skips `host.run_ahead(steps, [*looks, *map(script.query_permissions, conte...`"
The branch before it takes each file that was there and has the new content:
  - "windows/files._roll_back: without `not was_there`"
