# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - The scavenge timer no longer skips its backup if the first scheduled backup since the previous scavenge is still
    running or was killed. It took the backup from before the previous scavenge for a new one.
