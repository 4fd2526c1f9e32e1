# SPDX-License-Identifier: GPL-3.0-or-later
---
It only saves listing directories in which no file is wanted:
  - "staging/file_reuse.compare: always `wanted`"
An index file has no chunk header, so read_chunk refuses it, and it is passed over:
  - "staging/file_reuse._find_shared_end_despite_damage: without `FileKey.parse(key).is_log`"
The chunk already has its match, and the staged link is only compared by its footer as well:
  - "staging/file_reuse._keep_own_scavenged_chunks: reverses `is_final=True`"
It narrows types. A database without a log has no map, and without a map the usable end of its index is 0:
  - "staging/file_reuse._choose_own_index: without `not (database.map and database.log)`"
  - "staging/file_reuse._choose_own_index: without `database.map`"
  - "staging/file_reuse._choose_own_index: without `database.log`"
An index that could have been kept is rebuilt or copied, which only takes time:
  - "staging/file_reuse._would_hide_scavenge: without `log.scavenged[0] >= blueprint.position`"
  - "staging/file_reuse._would_hide_scavenge: becomes `log.scavenged[0] > blueprint.position`"
  - "staging/file_reuse._would_hide_scavenge: without `not log.find_scavenge_point()`"
The value is False either way:
  - "staging/file_reuse._read_known_corruption: never `False`"
