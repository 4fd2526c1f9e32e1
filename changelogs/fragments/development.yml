# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Between releases the version ends with ``-dev``. The documentation lists the playbooks, and ``make docs`` builds it.
  - In a clone, ``make test`` runs the quick checks, and ``make test-all`` all others.
  - The lab's node writes the server's log format, so ``inspect`` and ``restore_until`` work on a new lab. The data of an earlier lab open as before.
