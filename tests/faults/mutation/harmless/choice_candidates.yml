# SPDX-License-Identifier: GPL-3.0-or-later
---
A log with an epoch has a last record:
  - "choice/candidates._make_offer: always `last`"
  - "choice/candidates._choose_base: without `last`"
The first crossing of the time is a record before the last crossing:
  - "choice/candidates._find_position: always `early`"
