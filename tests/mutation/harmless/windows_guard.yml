# SPDX-License-Identifier: GPL-3.0-or-later
---
Without a lease the exclusion is a claim, whose reservation always succeeds:
  - "windows/guard.Claimed._reserve: never `not self._has_lease`"
The value is that constant already:
  - "windows/guard.Claimed._reserve: never `False`"
