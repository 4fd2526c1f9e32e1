# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - es_service, es_gossip_facts, take_over - root could run a server program that belongs to another account, to ask for its version. The program now
    runs as the node's account, the unit's account or its owner.
  - es_service - a password inside ``sh -c`` in a unit's command line appeared in the result. It is now masked.
minor_changes:
  - es_service - accepts ``daemon_reload``, as ``systemd_service`` does.
  - es_service - after a restart, a node that has opened another database or runs as a cluster of one is stopped, and this task and the next one fail.
bugfixes:
  - es_service - asking KurrentDB 26 for its version could delete the node's old log files, also in check mode.
  - es_service - a unit's first drop-in was not applied by a restart. systemd is now reloaded just before each start.
  - es_service and the playbooks - a node is no longer stopped if systemd would refuse its unit, or if a file, directory or account that the unit names is
    missing.
  - The playbooks overlooked the drop-ins of a unit. They restarted a node in every run for a variable there, and stopped it for a misspelt one.
  - es_service - a node whose ``ClusterSize`` is in a JSON file could be taken for a single node, and be stopped without the quorum check.
  - es_service - a harmless change beside a start script was refused, and ``started`` could refuse a node that ``stopped`` had stopped.
  - es_service - stop commands and slow dependent units are no longer cut short, and the dependants of dependants are started again.
  - es_service - ``started`` also waits until a node that systemd has started at boot has caught up.
  - es_service - refuses a restart into a series that has removed an option of the file, and accepts KurrentDB on ``/var/lib/eventstore`` without ``Db``.
  - es_service - a task with only ``kind``, ``executable`` and ``config`` dropped ``--node-executable`` from a manager's unit, which then could not start.
  - es_service - a task can again keep a former unit stopped and disabled, and remove a variable or an argument on purpose. 2.8.0 refused both.
  - es_service - warns if a restart keeps another version than the inventory names.
