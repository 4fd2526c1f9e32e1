# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not prefetched is asked when its answer is needed:
  - "windows/record.list_parts: never `machine.get('wrapper')`"
  - "windows/record.list_parts: always `machine.get('wrapper')`"
  - "windows/record.list_parts: never `_has_sections(ntpath.basename(home))`"
  - "windows/record.list_parts: always `_has_sections(ntpath.basename(home))`"
  - "windows/record._read_json_files: skips `host.prefetch(*map(script.read_file, paths))`"
An empty path is refused with a HostError, which also leaves the manager without nodes:
  - "windows/record._list_watched_nodes: always `listed`"
No version with sections has a manager, so its options are recorded as unknown either way:
  - "windows/record._describe: without `start.kind == 'database'`"
Other variables matter only if an option refers to one; without them, such a node is recorded as unknown:
  - "windows/record._read_environment: always `name.upper().startswith(prefixes)`"
