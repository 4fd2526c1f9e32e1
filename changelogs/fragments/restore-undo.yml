# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - restore - each run ends with the command that undoes it, or says why there is none. ``restore_until=before-restore-TIME`` restores the longest
    log that a restore has set aside.
  - restore - the preview says when the log that is cut goes on after the point.
  - restore - the preview warns if an earlier restore may have left out events from just before the time in ``restore_until``.
bugfixes:
  - restore - the time in the name ``before-restore-TIME`` is refused as ``restore_until`` if that log goes on after it. Going forward to it left out
    the events that were written while the earlier restore prepared its files.
  - backups - a span of time includes its last event. Its end can have a fraction of a second.
  - restore - a backup that only the controller had is copied to one host afterwards, where there is room, so that ``backup_verify`` works as in 2.3.0.
  - restore - a run fails if the controller cannot store a refusal or a decision between two tasks, instead of going on without it.
  - restore - an index directory behind a link is refused before the preview, and ``site`` and ``backup`` warn of it.
  - restore - no task reports that it has stopped services when it has only checked that it could.
  - restore - a ``before-restore-TIME`` without data is removed, as after ``restore_discard``.
  - restore - the advice about passwords says when ``users`` needs the former password. The preview lists the deletions that are applied again
    whichever host has them, and no longer overstates the log that has to be indexed.
