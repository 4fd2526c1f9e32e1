# SPDX-License-Identifier: GPL-3.0-or-later
---
The children of None are never looked up:
  - "host/procfs.list_descendants: always `above is not None`"
The result is empty either way; it only takes longer:
  - "host/procfs.find_writers: never `not names`"
  - "host/procfs.find_holders: always `endpoints`"
Sockets, pipes, terminals and files of /proc do not have the inode of a data file; it only takes longer:
  - "host/procfs.open_files: always `target.startswith('/') and (not target.startswith(('/dev/pts/', '/p...`"
  - "host/procfs.open_files: without `target.startswith('/')`"
  - "host/procfs.open_files: without `not target.startswith(('/dev/pts/', '/proc/'))`"
