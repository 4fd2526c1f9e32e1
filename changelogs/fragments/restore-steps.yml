# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - restore, clone - each step is a task of its own, whatever the number of forks, so a failure names its step.
    Steps that a run does not need are left out.
  - The controller no longer keeps packed modules in the collection's ``__pycache__``.
  - restore, clone - the last lines name the database, its last event and that event's age, and say where later events are.
  - restore - says if it would change no event of a client, and names ``restore_until``.
deprecated_features:
  - The internal filters ``es_restore_step`` and ``es_restore_tasks``, and the steps ``choose`` and ``advise`` of ``es_cut``,
    will be removed in 4.0.0. No playbook uses them.
bugfixes:
  - restore - ``restore_until`` could use the log or the backup of a lagging node, although a later off-site backup, or a log
    of the repository that ends before that time, had more events. It now takes the source with the most events.
  - restore - ``restore_until`` could use the repository, although a host had later events before that time that were never
    uploaded. It now refuses, and gives the command for each of the two logs.
  - restore - the advice on erased events, clients, secondary indexes and old data is printed once, and only where it can apply.
  - restore, clone - Ansible's ``task_timeout`` applies to each step again, and not to the copy, the stop and the start together.
  - restore, clone - no longer fail if the controller's home directory is on NFS.
