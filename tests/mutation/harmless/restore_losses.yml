# SPDX-License-Identifier: GPL-3.0-or-later
---
After Ctrl-C, a step that only reads runs to its end:
  - "restore/losses._summarize: reverses `read_only=True`"
At most, it moves the point at which the preview stops counting, of which the preview warns:
  - "restore/losses._skip_bytes: becomes `size >= most`"
