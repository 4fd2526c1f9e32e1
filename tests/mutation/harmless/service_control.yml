# SPDX-License-Identifier: GPL-3.0-or-later
---
Either of the two tests for a cluster is enough:
  - "service/control.Control.__init__: without `cluster`"
  - "service/control.Control.__init__: without `cluster` (2)"
Without a pid there is no start time, so the process counts as ended anyway:
  - "service/control.Control._wait_until_ready: always `pid`"
  - "service/control.Control._wait_until_ready: without `pid is None`"
  - "service/control.Control._wait_until_ready: without `pid is not None`"
