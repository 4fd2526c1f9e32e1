# SPDX-License-Identifier: GPL-3.0-or-later
---
An error that means damage always has a number:
  - "database/findings.classify_error: without `errno.EIO`"
