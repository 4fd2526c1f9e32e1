# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Playbook ``inspect`` and ``es-manager.pyz inspect`` read the log of a node or a backup without a server. They show what was written and deleted in a span
    of time and what fills the disk, and export one stream.
  - Playbooks ``restore`` and ``clone`` go back to a time or a position with ``restore_until``. They refuse where a scavenge may have removed earlier events.
    Playbook ``backups`` shows the spans of time that can be restored.
  - Every restore of a cluster names the last event that it keeps, the events that it drops and the deletions that it undoes, and afterwards what clients must do.
