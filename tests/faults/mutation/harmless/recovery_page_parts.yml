# SPDX-License-Identifier: GPL-3.0-or-later
---
An additional sync only takes longer:
  - "recovery/page_parts.write_report: reverses `durable=False`"
