# SPDX-License-Identifier: GPL-3.0-or-later
---
It only saves a listing whose sum would be 0:
  - "recovery/server_scavenge.NodeFiles.measure_shared: never `not sizes`"
It changes only the wording of an explanation:
  - "recovery/server_scavenge.Scavenge.run: never `sync_only`"
  - "recovery/server_scavenge.Scavenge.run: always `sync_only`"
It replaces False by False:
  - "recovery/server_scavenge.Scavenge._request_start: never `False`"
It asks only whether there is a file, and each path is true:
  - "recovery/server_scavenge.NodeFiles.has_temporary_file: sees only the first of `any(self.data.glob(TEMPORARY))`"
  - "recovery/server_scavenge.NodeFiles.has_temporary_file: sees only the last of `any(self.data.glob(TEMPORARY))`"
