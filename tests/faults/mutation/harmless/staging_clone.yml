# SPDX-License-Identifier: GPL-3.0-or-later
---
The file was just listed, so its position is never None:
  - "staging/clone._read_checkpoints: without `0`"
The module refuses an administrator without a new password:
  - "staging/clone.replace_users: without `''`"
