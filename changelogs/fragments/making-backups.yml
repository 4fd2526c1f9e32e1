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
  - backup - a follower is now given 60 seconds to catch up with the leader, after which another node is backed up.
  - restore - ``latest`` could be the backup of a lagging node, although an earlier backup had more of the same log.
  - scavenge - a lack of space or of a spare node, a wrong password and an unsupported ``ChunkSize`` are now refused before
    the backup, and so before any node is scavenged.
minor_changes:
  - backup - with a repository, the node of the last upload is backed up again even if it has become the leader, because
    another node would upload all scavenged chunks again.
  - es_backup - add the option ``skip_lagging``.
