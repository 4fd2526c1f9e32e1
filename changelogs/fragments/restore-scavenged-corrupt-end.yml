# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore - before 22.10, a scavenged log whose active chunk was missing or corrupt could be restored up to its last
    readable record, although the scavenge may have removed events because of deletions in the unreadable part. That
    point now needs a backup or the note of the scavenge, like any other point before the end of the log.
