# SPDX-License-Identifier: GPL-3.0-or-later
---
A scavenged chunk also counts as rewritten:
  - "integrity/differences.Comparison._compare_chunks: without `left.is_scavenged`"
