# SPDX-License-Identifier: GPL-3.0-or-later
---
This only saves starts of PowerShell; whatever was not run ahead is sent when its answer is needed:
  - "windows/certificates.manage: skips `host.prefetch(*map(script.query_kind, remotes))`"
  - "windows/certificates._exchange: skips `host.run_ahead(steps)`"
Renaming a directory to itself does nothing:
  - "windows/certificates._read: always `source != directory`"
Without subdirectories, the second look only takes time:
  - "windows/certificates._read: without `any(map(Path.is_dir, (directory / sets.FOLDER).glob('*')))`"
