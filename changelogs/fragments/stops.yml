# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    rolling_upgrade, take_over - the failure of another node no longer rolls back a node that has rejoined, and a rollback checks the quorum again before it
    stops a node that is in sync. Losing one host during a turn could stop all writes.
  - >-
    patch, move_data - a node that is already down is held, and its host rebooted, only while all other voters are in sync. A read-only replica that is down
    no longer blocks these playbooks.
  - >-
    es_service - a follower whose log stands still no longer counts towards the quorum of a stop, however few bytes it lacks. Nor does a node of 21.10 or
    earlier under a leader of 22.6 or later.
  - >-
    rolling_upgrade - ``upgrade_abandon`` and its dry run refuse to go back if that would stop all writes because no old node can lead. ``stop_cluster``
    confirms the outage.
  - >-
    es_service - a node is not stopped if it could not start again because its file has gained an unknown option, or a directory of its unit is gone.
    ``status`` warns of both, and ``site`` cures them. ``site`` also creates the account's home again if it was deleted with the old logs.
  - >-
    es_service - a node that exits to truncate its log is no longer taken for crashed if its ``LogLevel`` hides the message.
