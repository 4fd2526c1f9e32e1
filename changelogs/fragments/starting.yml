# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - status - names an unfinished operation with the command that finishes it, with its arguments, and the command that abandons it.
  - es_service - waits for a starting node as long as it reads or writes its database.
  - The manager and the exporter have the metric ``eventstore_machine_node_log_on_disk``, with the alert ``EventStoreLogDeleted``.
bugfixes:
  - No playbook stops a running node whose log was deleted from its disk. Each start and ``status`` report it, with a command that saves the log.
  - An operation whose hold was released by someone else fails at its next step (``hold-lost``).
  - es_service - refuses an older version on data that a newer one has used, also after the root disk was reinstalled.
  - es_service - writes no unit that would make a node's directories read-only.
  - es_service - on Windows, a refused stop no longer leaves the running node held, and a node whose data are gone is not started.
  - es_service - on Windows, a node that exits to truncate its log before ``net start`` returns is started again.
  - start - ``start_empty`` waits for the nodes that the same run starts, and an emptied ``CONFIG.data`` is written again.
  - status - nodes that follow one leader no longer count as two databases if the ``log-history`` of one is missing or damaged.
