# SPDX-License-Identifier: GPL-3.0-or-later
---
It only asks for more free space than the copy needs:
  - "failover/logs._measure_files: always `path.parent.stat().st_dev == os.stat(db).st_dev`"
  - "failover/logs.require_space: becomes `free <= size`"
The list has at most one epoch:
  - "failover/logs._has_followed_promotion: sees only the first of `any((kept['epochs'].get(epoch.id, -1) >= kept['fork'] for epoch in ...`"
  - "failover/logs._has_followed_promotion: sees only the last of `any((kept['epochs'].get(epoch.id, -1) >= kept['fork'] for epoch in ...`"
