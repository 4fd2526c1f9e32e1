# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore - after an interrupted restore, ``restore_discard`` could delete the data of a node and then find too little space.
  - restore - ``restore_until`` no longer takes the log from before an earlier restore if only a corrupt log has that time.
  - restore - a corrupt time in one backup or node no longer makes ``restore_until`` refuse with ``time-ambiguous``, or cut one write too early, when another
    log is intact.
