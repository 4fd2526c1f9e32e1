# SPDX-License-Identifier: GPL-3.0-or-later
---
Only a cut beyond the end of the log gets here without a chunk, and it then raises an error:
  - "database/scavenge_safety.is_whole: without `last`"
It could only refuse more, and the safe start lies after the start of each scavenged chunk:
  - "database/scavenge_safety.is_whole: without `last.start < cut`"
  - "database/scavenge_safety.is_whole: becomes `last.start <= cut`"
Without a base the seam is 0, so the result is the same:
  - "database/scavenge_safety.list_chunks: without `base`"
  - "database/scavenge_safety.may_revive: without `base is None`"
It compares a file with itself:
  - "database/scavenge_safety._is_safe_substitute: without `base_chunk is donor_chunk`"
