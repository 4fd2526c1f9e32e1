# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_scavenge - removes what was deleted until now. From 22.10 on, the first scavenge after ``restore``, ``clone`` or ``replace`` reported success and went only
    up to an old scavenge point.
  - es_scavenge - also requires space for the largest table of the index, on the disk of the index.
minor_changes:
  - es_scavenge - has the options ``index`` and ``sync_only``.
