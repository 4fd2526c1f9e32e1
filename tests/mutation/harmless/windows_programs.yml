# SPDX-License-Identifier: GPL-3.0-or-later
---
The other answers have no value, so the result equals no checksum; only a message changes:
  - "windows/programs._read_checksum: always `said.kind == 'HASH'`"
This only saves starts of PowerShell; whatever was not prefetched is asked when its answer is needed:
  - "windows/programs.list_wrapped: skips `host.prefetch(*map(script.query_registry, keys))`"
