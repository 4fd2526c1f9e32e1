# SPDX-License-Identifier: GPL-3.0-or-later
---
It replaces a constant with itself:
  - "common/packed_modules.PackedModules._restore: never `False`"
  - "common/packed_modules.PackedModules._restore: always `True`"
An additional sync only takes longer:
  - "common/packed_modules._write: reverses `durable=False`"
That directory has no Python sources, so the search only takes longer:
  - "common/packed_modules._walk: without `entry.name != '__pycache__'`"
