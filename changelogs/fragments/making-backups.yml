# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - backup - a new backup relied on objects that the storage had archived. Files that were archived, deleted or emptied
    are now stored again, with a warning.
  - backup - if the node completed its active chunk during a backup to a directory, the copy of that chunk lacked its
    room for new events.
  - backup - the progress no longer counts the unused end of the active chunk, or chunks and tables that are already stored.
  - backup - if ``/var/tmp`` was full, the error named another directory.
  - backup_import - given an archive, the error now says to unpack it.
