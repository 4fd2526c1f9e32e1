# SPDX-License-Identifier: GPL-3.0-or-later
---
It only lists the same directory again:
  - "staging/scavenged_sources.list_replaced_chunks: always `path.parent not in scavenged`"
