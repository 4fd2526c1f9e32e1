# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    restore - after ``claim_repository``, ``restore_until`` could restore another log than the one in ``backup_name``, with only a warning.
    If the claim has given up the named log or that of the nodes, the named log is now restored. That needs no second copy of the log, unless no backup
    and segments lead to the point. An interrupted restore still finishes with the log that it began with.
