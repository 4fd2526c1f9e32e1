# SPDX-License-Identifier: GPL-3.0-or-later
---
Descriptor 0 is the module's standard input, so the lock never gets it:
  - "service/daemon.ProcessProvider.lock: becomes `descriptor > 0`"
The same record is written again:
  - "service/daemon.ProcessProvider.cancel_restart: without `not record.is_stopped`"
