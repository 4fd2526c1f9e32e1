# SPDX-License-Identifier: GPL-3.0-or-later
---
It changes only which event of a client the preview names:
  - "restore/candidates.describe_kept: always `last and is_generated(last)`"
  - "restore/candidates.describe_kept: without `is_generated(last)`"
A log with an epoch has a last record:
  - "restore/candidates._make_offer: always `last`"
  - "restore/candidates._choose_base: without `last`"
The first crossing of the time is a record before the last crossing:
  - "restore/candidates._find_position: always `early`"
