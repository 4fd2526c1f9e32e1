# SPDX-License-Identifier: GPL-3.0-or-later
---
After Ctrl-C, a step that only reads runs to its end:
  - "choice/losses._summarize: reverses `read_only=True`"
At most, it moves the point at which the preview stops counting, of which the preview warns:
  - "choice/losses._skip_bytes: becomes `size >= most`"
It asks only whether there is a record, and each record is true:
  - "choice/losses._may_have_record: sees only the first of `any(log.walk(start, end))`"
Each record is true, and a later one that is unreadable gives the same answer:
  - "choice/losses._may_have_record: sees only the last of `any(log.walk(start, end))`"
