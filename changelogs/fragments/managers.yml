# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - es_service - an installed manager is stopped, started and restarted by its name alone, on Linux and Windows.
  - es_gossip_facts - ``endpoints`` may be a manager or the cluster's DNS name.
bugfixes:
  - es_gossip_facts - if too few nodes were queried, the module warns and reports ``quorum-unknown`` instead of ``no-quorum``.
  - es_service - on Windows, ``state=absent`` refuses a missing ``executable`` before it stops the manager.
  - es_service - the progress of a restart no longer lists healthy read-only replicas, or healthy nodes whose gossip is closed.
  - es_service - a restart is no longer refused because a process that the node has just started has the database open.
security_fixes:
  - take_over - going back on Windows ran the former program as an administrator to find its version, which from 26.0 on could also delete old logs.
    The version is now read from the file's properties if they have it.
