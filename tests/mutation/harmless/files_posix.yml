# SPDX-License-Identifier: GPL-3.0-or-later
---
For a missing file, backup_local copies nothing and returns an empty name, which becomes None:
  - "files/posix.write_text: without `os.path.exists(target)`"
The name of a backup is empty only for a missing file, of which none is requested:
  - "files/posix.write_text: without `None`"
A path that does not exist is not a directory:
  - "files/posix.remove: without `changed`"
