# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - scavenge - the check for undone deletions misread stream metadata that were written in an explicit transaction.
    It could miss an undo, or refuse a scavenge without reason. It can still miss a transaction whose commit is more
    than 4 MiB after its other records.
