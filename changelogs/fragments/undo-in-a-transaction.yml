# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - scavenge - the check for undone deletions missed stream metadata that were written in an explicit transaction.
