# SPDX-License-Identifier: GPL-3.0-or-later
---
A promotion always has a position:
  - "choice/source_choice._is_before_promotion: without `0`"
