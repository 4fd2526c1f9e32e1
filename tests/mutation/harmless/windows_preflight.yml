# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not prefetched is asked when its answer is needed:
  - "windows/preflight.inspect: skips `_prefetch(host, machine)`"
  - "windows/preflight.inspect_nodes: skips `host.prefetch(*(script.run(*words) for words in queries), *map(scri...`"
  - "windows/preflight._prefetch: never `manager`"
  - "windows/preflight._prefetch: always `manager`"
  - "windows/preflight._prefetch: never `manager` (2)"
  - "windows/preflight._prefetch: skips `host.prefetch(*(script.run(*words) for words in commands), *map(scr...`"
  - "windows/preflight._prefetch: never `machine['dns']`"
  - "windows/preflight._list_parts_for_nodes: never `machine['manager'] or not machine['nodes']`"
  - "windows/preflight._list_parts_for_nodes: always `machine['manager'] or not machine['nodes']`"
  - "windows/preflight._list_parts_for_nodes: without `machine['manager']`"
  - "windows/preflight._list_parts_for_nodes: without `not machine['nodes']`"
  - "windows/preflight._list_parts_for_nodes: never `wrapper`"
The key above all services has no start mode, so the host is only asked in vain:
  - "windows/preflight._find_replaced_services: always `name`"
The times are floats of the controller's clock, for which it does not matter to which side the limit itself belongs:
  - "windows/preflight._check_clock: becomes `abs(skew) - uncertainty < ALLOWED_SKEW_S < abs(skew) + uncertainty`"
  - "windows/preflight._check_clock: becomes `abs(skew) - uncertainty <= ALLOWED_SKEW_S <= abs(skew) + uncertainty`"
  - "windows/preflight._check_clock: becomes `abs(skew) - uncertainty >= ALLOWED_SKEW_S`"
Both branches report no-service; only the wording changes:
  - "windows/preflight._check_services: never `needs_wrapper and traits.managers`"
  - "windows/preflight._check_services: without `traits.managers`"
An empty file is refused or has the default Db, which is no absolute path of Windows, and both are skipped:
  - "windows/preflight._find_data_place: always `text`"
Only a note about a variable without effect is missing:
  - "windows/preflight._collect_notes: never `machine['dns'] and machine['dns']['nameservers']`"
The text of an error has no entry that lets an account change files:
  - "windows/preflight._collect_notes: without `said.kind == 'SDDL'`"
