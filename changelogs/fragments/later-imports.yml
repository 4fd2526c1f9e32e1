# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - restore, clone - an import that has recorded an earlier server version can be restored on any later one. It was refused unless one upgrade led there.
bugfixes:
  - restore, clone - the index of a backup or of a node's old data was used even by a version that misreads it, so that hard-deleted streams of 3.x could come
    back on 4.0. The node now rebuilds such an index.
  - backup_import - a later copy of the same log was stored in full again. Imports now share their complete chunks as hard links.
  - restore - the restore of an import made each node rebuild its whole index. A node now keeps its index for the part of the log that it already has.
  - restore - if a server before 22.10 had scavenged a log before its import, each later restore to a point rebuilt the index.
