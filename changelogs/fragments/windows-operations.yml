# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Windows - playbooks ``rolling_upgrade`` and ``full_stop_upgrade`` work, with rollback. They change the program path of the service.
  - Windows - playbooks ``recover``, ``replace``, ``scale``, ``fetch_logs`` and ``support_bundle`` work.
  - Windows - each run compares program, configuration file, account, start mode and recovery of a service with the plan. Paths may have spaces.
  - Windows - a scheduled task starts a node again after any exit. A stop disables the service, so it stays stopped after a reboot until it is started.
  - Windows - nodes run as LOCAL SERVICE from their next restart by a playbook. To keep the previous account, set ``eventstore_user`` to ``LocalSystem``.
  - Windows - directories that the collection creates are left to administrators, SYSTEM and LOCAL SERVICE.
bugfixes:
  - Windows - two controllers could stop two nodes at the same time. The host now makes the claim of a stop.
  - Windows - a stop no longer needs the internal ports of the vendor's managers, and a node that listens on all addresses is asked at the host.
  - Windows - ``site`` refuses another version for a stopped cluster, a timer, and a new database on the temporary disk of Azure before it changes anything.
  - Windows - playbooks ``restore``, ``clone``, ``patch``, ``clean_logs`` and ``renew_certificates`` refuse before they change anything.
  - Windows - playbooks that use only HTTP work with versions that cannot be services.
  - Windows - errors include what ``net.exe`` wrote to stderr, and a configuration file in UTF-16 is read.
