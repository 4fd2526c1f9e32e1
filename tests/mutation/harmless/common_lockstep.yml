# SPDX-License-Identifier: GPL-3.0-or-later
---
A host has stored its own count before it waits, so it never waits for itself:
  - "common/lockstep.Lockstep.__init__: always `other != host`"
The count was read a moment ago and is never removed; without it, either way raises an error:
  - "common/lockstep.Lockstep._await: reverses `is_required=True`"
It differs only at the very instant of the deadline:
  - "common/lockstep.Lockstep._await: becomes `time.monotonic() >= deadline`"
It only changes how often the other hosts are polled:
  - "common/lockstep.Lockstep._await: becomes `max(2 * pause_s, _LONGEST_PAUSE_S)`"
