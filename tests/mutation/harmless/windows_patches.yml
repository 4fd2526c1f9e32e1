# SPDX-License-Identifier: GPL-3.0-or-later
---
The value is that constant already:
  - "windows/patches.check_collection: never `False`"
Without titles, no updates are searched or compared with them:
  - "windows/patches.install_updates: without `()`"
Without updates, the lists of installed and of postponed ones are both empty:
  - "windows/patches._update: without `found.get('updates')`"
This only saves starts of PowerShell; whatever was not prefetched is asked when its answer is needed:
  - "windows/patches._find_reboot_reasons: skips `host.prefetch(*map(data_script.query_key, _PENDING))`"
