# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - scavenge - the check for undone deletions misread stream metadata that were written in an explicit transaction.
    It could miss an undo, or refuse a scavenge without reason.
