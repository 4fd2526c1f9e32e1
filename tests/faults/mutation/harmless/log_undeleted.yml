# SPDX-License-Identifier: GPL-3.0-or-later
---
The scavenger's checkpoint names one point at most:
  - "log/undeleted._read_progress: becomes `min(positions, default=-1)`"
An SQLite built with SQLITE_USE_URI reads the URI anyway; with any other, the tests kill this mutant:
  - "log/undeleted._read_scavenger_checkpoint: reverses `uri=True`"
A stream whose first metadata follow the point has none before it, so the search only takes longer:
  - "log/undeleted._find_relaxed: never `record.number == 0`"
  - "log/undeleted._find_relaxed: skips `first_set.add(stream)`"
  - "log/undeleted._find_relaxed: always `stream not in first_set`"
The rest of the log is read although no stream is left to look for:
  - "log/undeleted._find_relaxed: never `not current`"
  - "log/undeleted._list_losing: never `not undecided`"
The log has a last record, as it has the point:
  - "log/undeleted._list_losing: without `point`"
With one stream left, a search for its name and a walk find the same events:
  - "log/undeleted._list_losing: never `len(undecided) == 1`"
  - "log/undeleted._list_losing: becomes `max(undecided)`"
