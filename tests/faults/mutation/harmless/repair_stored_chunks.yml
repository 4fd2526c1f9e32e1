# SPDX-License-Identifier: GPL-3.0-or-later
---
The removal of a directory that does not exist does nothing:
  - "repair/stored_chunks.remove_directory: always `os.path.isdir(_locate(backups, node))`"
