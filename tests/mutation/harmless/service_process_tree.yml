# SPDX-License-Identifier: GPL-3.0-or-later
---
None is not among the pids:
  - "service/process_tree._list_ancestors: without `over is not None`"
It only changes the place in an error that is discarded:
  - "service/process_tree.read_effective: without `path`"
  - "service/process_tree.read_effective: without `''`"
None and an empty name both mean that there is no file:
  - "service/process_tree.read_effective: without `''` (2)"
Without that word the parser finds no file; it only takes longer:
  - "service/process_tree.parse_config_argument: never `not any(('config' in word.lower() for word in words))`"
