# SPDX-License-Identifier: GPL-3.0-or-later
---
None is in no range of versions, so no edge is found:
  - "upgrade/last_version.advise_on_other_version: always `start and end`"
  - "upgrade/last_version.advise_on_other_version: without `start`"
  - "upgrade/last_version.advise_on_other_version: without `end`"
