# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    es_service - the wait for a starting node now counts processor time as progress, and goes on when the node restarts to truncate its log. On a slow host,
    ``restore`` and the upgrades gave up on a node that was indexing cached chunks. A switchover also waits longer for a node that it sees restart.
  - es_service - after a rollback, the error no longer says that the failed version "was left running".
