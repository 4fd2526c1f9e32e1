# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - adopt - with ``eventstore_inventory_group``, the cluster is written as that child group of ``eventstore``, so that the file can be used unchanged in an
    inventory with several clusters.
  - Windows - ``eventstore_program_dirs``, ``eventstore_manager_config``, ``eventstore_watchdog_config``, ``eventstore_start_at_boot``, and the keys
    ``config`` and ``arguments`` of ``eventstore_nodes`` describe managers that were installed by hand. ``adopt`` sets them, so such a cluster can be
    restarted and upgraded without the archive of its running version.
bugfixes:
  - adopt - for managers on Windows, the inventory could lack options, a default ``Db``, or nodes at a second address, and ``site`` then removed them. It now
    has the options from files, system variables, watchdog lines and defaults, however their paths are spelled.
  - adopt - an inventory with a variable that must be corrected lacked the servers' other options. Problems of the plan are now those of the finished
    inventory, with their remedies. A stopped manager on Windows is reported, and no longer left out.
  - site - on Windows, URL reservations that let the service's account listen are kept, and missing ones are made for that account. They were all given to
    LOCAL SERVICE, so that a manager with another account could not start again. Such an account can now also run the version that an upgrade installs.
  - site - on Windows, a ``Db`` that would leave the data behind is also refused if the node has it from a default, a variable or its watchdog line. An
    inventory that lacks the password of a node's certificate or of its LDAP section is refused (``secret-missing``).
  - preflight - for running managers on Windows, the advice no longer leads from ``no-manager`` to ``take_over``, which cannot replace them.
  - es_service - on Windows, a restart no longer changes the start type "Automatic" to "Automatic (Delayed Start)".
