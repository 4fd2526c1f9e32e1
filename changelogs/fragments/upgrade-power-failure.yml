# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - rolling_upgrade - says how to continue if a power failure has left the new configuration next to the old program, which then exits at each start.
