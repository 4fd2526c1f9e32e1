# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - backup_import - a later copy of the same log was stored in full again. Imports now share their complete chunks as hard links.
  - restore - the restore of an import made each node rebuild its whole index. A node now keeps its index for the part of the log that it already has.
  - restore - if a server before 22.10 had scavenged a log before its import, each later restore to a point rebuilt the index.
