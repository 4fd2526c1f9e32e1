# SPDX-License-Identifier: GPL-3.0-or-later
---
It only syncs a directory once more:
  - "files/atomic.rename: always `_find_parent(source) != _find_parent(target)`"
  - "files/atomic.make_directory: always `not os.path.isdir(path)`"
If another process makes the directory at that moment, the call fails with an error and changes nothing:
  - "files/atomic.make_directory: reverses `exist_ok=True`"
