# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore - ``restore_until`` could use a host's log that lacked events before that time, with only a warning,
    although the repository's segments covered that time. It now restores from the repository in that case.
  - restore - a chunk that ``verify_data`` had found corrupt could come back from an older ``before-restore-TIME``
    directory after ``restore_discard``. Chunks that were set aside before the last restore are now verified.
  - restore - if its source had changed, a resumed restore to a time could give the nodes different events.
  - restore - if ``restore_until`` fell at the end of a chunk, and an earlier restore had dropped a short record there,
    a node could keep its own chunk without that record.
