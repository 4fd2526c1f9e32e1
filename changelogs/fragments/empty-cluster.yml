# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    restore, migrate - a cluster counts as empty until a client writes to it. Up to 5.0, the statistics of three idle nodes ended that after 11 hours. The timer
    then backed up the empty cluster, ``backup_name=latest`` restored that backup, and ``migrate`` refused such a target.
  - >-
    restore - ``backup_name=latest`` is refused if the backup turns out to have no event of a client, as one that ``eventstore_backup_receive`` has fetched
    can. Give its name to restore it anyway.
  - >-
    migrate - ``migrate_back`` no longer counts the metadata with which a projection begins a stream as an event of a client.
minor_changes:
  - >-
    restore - with ``restore_discard``, the plan says how many bytes pass through the controller while the nodes are stopped.
