# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - es_service - on Windows, refuse a restart with which a node would leave the database that it has open. Before, the
    first restart of a service that was set up by hand could start an empty database.
  - es_service - on Windows, read the options in the system's environment variables and in the watchdog file. With
    ``ClusterSize`` in a variable, all nodes could be stopped without a quorum check.
  - es_service - do not take a manager's node for a single one while gossip lists it as a live member of a cluster.
  - es_service - on Windows, refuse a stop while a dependent service runs, and restore the start type after a failed
    stop. Before, the service kept running, but was disabled.
  - es_service - on Windows, refuse a restart with one address for two listeners, as on Linux.
  - es_service - on Windows, accept relative paths in ``WatchdogConfig`` and in the watchdog file.
  - "es_gossip_facts, es_service - ask the nodes that a manager lists at their internal address if they have
    ``GossipOnExt: false``. Before, a healthy cluster seemed to have lost its quorum."
  - es_config - accept the section ``LdapsAuth`` before 24.6, and do not warn that the server skips it.
  - es_urlacl - keep the permissions of other accounts that share a URL with ``user``, and warn when a URL is taken from
    an account. The option ``sddl`` still sets the exact descriptor.
  - es_watchdog - do not answer a relative path with advice for Windows.
  - Use ``ansible_shell_type`` and ``ansible_shell_executable`` of a host also where a task of another host logs in to it.
minor_changes:
  - es_config - warn of one port for two listeners, and of ``GossipSeed`` while ``DiscoverViaDns`` is true.
