# SPDX-License-Identifier: GPL-3.0-or-later
---
It only asks for more free space than the copy needs:
  - "failover/logs._measure_files: always `path.parent.stat().st_dev == os.stat(db).st_dev`"
  - "failover/logs.require_space: becomes `free <= size`"
None and an empty string both mean that there is no owner:
  - "failover/logs.run: without `''`"
