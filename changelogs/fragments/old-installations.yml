# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A single node of 3.4 to 5.0 can be deployed, taken over, backed up, upgraded and migrated. A playbook that stops a cluster's only node says that this
    is an outage.
  - adopt, take_over - a server that runs as ``mono EventStore.ClusterNode.exe`` is recognized. For a host without systemd, they name the route through
    ``backup_import`` and ``restore``.
  - migrate - with a large index, the stream existence filter is built before the outage. The expected outage comes from a start on each new host.
bugfixes:
  - Up to 5.x too, ``site``, ``start``, ``recover`` and ``repair`` refuse to join a node with data and ``ClusterSize`` 1 to a cluster, whose log it could
    replace. ``site`` also refuses to make a stopped member a single node.
  - On a host whose Python is older than 3.9, the playbooks name that Python instead of ending with a traceback.
  - adopt, take_over - a single node is found if it has only ``ExtIp``, or listens on 0.0.0.0.
  - adopt - the directory of the old program no longer enters ``LD_LIBRARY_PATH`` in the inventory, where it outlasted upgrades. Remove it from inventories
    that were adopted earlier.
  - Windows - a copy over WinRM no longer fails after 1,500 commands, or about 6 GiB. Variables such as ``EventStore_Run_Projections`` are read in any case.
  - migrate - a stream whose first event is written after the copy is no longer reported as missing.
  - migrate - the check of disk space counts the secondary indexes, and 26.2 without a licence key is refused before the copy instead of failing after it.
