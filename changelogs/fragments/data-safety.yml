# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - restore, clone - a backup whose restore has finished is restored once more only with ``-e restore_again=<cluster name>``. An interrupted run is
    continued, and keeps the events that were written since.
  - es_data, remove - only the files of a database are removed. Other files stay and are named, and a directory that the node has not used is refused.
minor_changes:
  - patch, move_data, restore, clone, full_stop_upgrade - a node that one of them has stopped stays stopped until that playbook starts it.
    ``-e release_hold=<machine>`` ends this
    after a killed run.
  - es_service - units of nodes from 20.6 on try to start every 5 seconds without a limit, and units check more before a start. ``site`` writes the new units and
    reports a pending restart.
bugfixes:
  - start, recover, site - a node with data from before a restore or a clone is refused; it could make the others delete all newer events. A node whose
    data were exchanged does not start at boot.
  - move_data - the present directory under another name, and a directory with another database or index, are no longer overwritten. The advice names no
    directory that is in use, and the timers follow the data.
  - rolling_restart - a failure in the last turn fails the playbook, and the summary names the right machines.
  - patch - checks before the stop that the node can start again.
  - Without managers, the claim of a scavenge or a backup has no gap, and a stop on the same machine sees it.
  - A node that was told to cut its whole log is no longer refused as another database.
  - Roles plan again for the machines of another cluster, after a playbook has stored the plan of the first one.
