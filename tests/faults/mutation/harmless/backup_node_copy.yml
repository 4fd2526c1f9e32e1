# SPDX-License-Identifier: GPL-3.0-or-later
---
After a merge, the unchanged tables are only copied a second time:
  - "backup/node_copy.NodeCopy._copy_index: always `f'{INDEX}/{name}' not in self._new.files`"
A file without a link is copied next, which replaces its entry:
  - "backup/node_copy.Copier._link_unchanged: always `name in linked`"
The only caller returns earlier if there is no last backup:
  - "backup/node_copy.Copier._find_unchanged: always `self._last`"
  - "backup/node_copy.Copier._find_unchanged: without `self._last`"
The verification only runs to its end when nobody waits for it any more:
  - "backup/node_copy.require_sound: reverses `read_only=True`"
