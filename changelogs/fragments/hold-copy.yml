# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    site - refuses to start the old cluster of a migration after ``remove`` of 2.10.0 has deleted its holds. For that, ``migrate`` keeps a copy of each hold in
    ``CONFIG.hold-copy``. Holds that 2.11.0 has made have no copy.
