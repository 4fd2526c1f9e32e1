# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: |
  This release fixes restores that returned the wrong data. Update if you use a backup repository:

  - A rehearsal, a staging cluster or a rebuilt cluster could become ``latest``. A restore now refuses to choose between competing logs.
  - ``latest`` and ``restore_until`` could take a lagging node's backup, or miss events that only one source had.
  - ``status`` and ``backups`` called a repository restorable after its objects had been deleted or archived.

  It also adds nightly restore drills, the playbook ``backup_export``, and backups of a node in a container. These three have not yet run with a real server.
  Read the porting guide first, because 2.5.0 must not restore from a repository that 2.6.0 has written to.
