# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not run ahead is sent when its answer is needed:
  - "windows/mirror.Mirror.look: skips `self.host.prefetch(*(part for part in parts if not self.host.knows(...`"
  - "windows/mirror.Mirror.look: never `not self.host.knows(part)`"
  - "windows/mirror.Mirror.look: always `not self.host.knows(part)`"
  - "windows/mirror.Mirror.pull: skips `self.host.prefetch(*(part for part in map(script.read_file, remotes...`"
  - "windows/mirror.Mirror.pull: never `not self.host.knows(part)`"
  - "windows/mirror.Mirror.pull: always `not self.host.knows(part)`"
  - "windows/mirror.Mirror.remove_scratch: skips `self.host.prefetch(data_script.query_link(remote), data_script.list...`"
The links of the mirror lead to nothing, so none is a directory:
  - "windows/mirror.Mirror._lay_out: without `path.is_symlink()`"
If the file is missing here, it was missing before too, and so has not changed:
  - "windows/mirror.Mirror.push: without `now is not None`"
The files have just been removed, and nothing is done for a path that is missing:
  - "windows/mirror.Mirror._remove_tree: without `entry.is_directory`"
A path is always true, so one is as good as all:
  - "windows/mirror.Mirror._remove_if_empty: sees only the first of `any(directory.iterdir())`"
  - "windows/mirror.Mirror._remove_if_empty: sees only the last of `any(directory.iterdir())`"
