# SPDX-License-Identifier: GPL-3.0-or-later
---
Descriptor 0 is the standard input of the restarter, which stays open:
  - "service/restarter._restart_when_unlocked: becomes `descriptor > 0`"
It sets the limit that the process has already:
  - "service/restarter.prepare_process: becomes `soft <= wanted`"
