# SPDX-License-Identifier: GPL-3.0-or-later
---
It only changes the hint of the same error:
  - "service/upgrade.Upgrade.verify: never `loops`"
  - "service/upgrade.Upgrade.verify: always `loops`"
