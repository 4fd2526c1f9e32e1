# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    es_service - with only ``name`` and ``state``, the module starts, stops, restarts or reloads any systemd unit of a database node, whoever wrote it. It finds
    the cluster from the node, restarts the leader last, and never changes the unit.
  - >-
    es_service - without a password that the nodes accept, a Linux host makes the switchover and checks the subscriptions with its node's own certificate.
    Such a stop can therefore be refused with ``subscription-would-skip``, where it used to warn.
  - es_gossip_facts - without ``endpoints`` and ``cluster``, the module finds the cluster from the node on its host.
bugfixes:
  - es_service - a task that was invalid or refused could move the leader first.
  - >-
    es_service - a stop with the name of a unit that does not run the node, or with a name that ends in ``.service``, reported success and stopped nothing.
    The suffix is now accepted, and a wrong name is an error.
  - es_service - an omitted ``version`` was taken for 3.4.0. On Linux, the module now asks the node's program.
