# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    ``replace`` and ``scale`` refuse to replace or remove a lost host if a host cannot ban its address, as on Windows or without systemd, or if ``lost`` has
    only a DNS name. Destroy or wipe the old host, and add ``-e destroyed_hosts=lost``.
  - >-
    When new hosts replace a lost majority, ``site`` refuses if it knows fewer lost addresses than voters have new ones. With DNS discovery it usually knows
    none. Pass them in ``lost``, or add ``-e destroyed_hosts=lost``.
  - >-
    ``status`` fails while the ban of a replaced host is not in force. If you have replaced a host with 3.0.0, run ``site``, which restarts no node.
minor_changes:
  - >-
    ``replace`` and ``status`` list each banned address. ``site -e destroyed_hosts=ADDRESS`` lifts its ban, and a host that was down does not spread it again.
  - >-
    ``replace`` and ``scale`` write the new gossip seeds on the other Linux hosts. The seeds of a node that has found its cluster are no drift, and on Linux
    no pending restart.
bugfixes:
  - >-
    The ban of a replaced host had no effect where systemd ignores ``IPAddressDeny``, as on RHEL 8, or where ``IPAddressAllow`` outranks it. The playbooks now
    test its effect, and otherwise close the cluster's ports to that address with nftables.
  - A lost host that ``replace`` had once brought in was not banned, and could vote again.
  - A host that ``replace`` or ``scale`` adds gets the record of the variables with which your own playbook has deployed the other hosts.
  - The unit of the replication port's firewall did not load before systemd 239, so ``site`` failed on Ubuntu 18.04 and CentOS 7.
  - Starting or stopping the service ``nftables`` opened the replication port. Run ``site`` to get the drop-in that prevents this.
  - Before systemd 235, as on CentOS 7 and Ubuntu 16.04, a manager did not start after a reboot, because its directory below ``/run`` was missing. Run ``site``.
  - >-
    On systemd 232 to 237, as on Ubuntu 18.04, ``/tmp`` was read-only for a manager and its nodes. On these systems only, ``site`` changes the manager's unit
    in a way that needs a ``rolling_restart``.
  - >-
    ``replace`` and ``scale`` refuse an address in ``lost`` whose host has ``eventstore_leaving`` and still runs. They banned it while its vote was needed.
  - Before systemd 230, a server that had failed to start five times in ten seconds stayed down.
