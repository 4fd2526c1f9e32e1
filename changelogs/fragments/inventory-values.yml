# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Every option and variable that is a duration or a rate accepts units, such as ``10 s``, ``1min``, ``2w``, ``512k`` or ``50MiB``. A number alone keeps its
    meaning. ``false`` turns off continuous backup or a schedule.
  - Every option that is a time accepts the output of ``date -u`` in the English locales, that of ``date -R``, and systemd's timestamps in UTC.
  - site - warns if the current directory has ``group_vars`` for the cluster that Ansible does not read.
deprecated_features:
  - The internal filters ``es_running_plan``, ``es_summary`` and ``es_table``, and the steps ``choose`` and ``advise`` of ``es_cut``, will be removed in 4.0.0.
    No playbook uses them.
bugfixes:
  - site, scale, replace, take_over, move_data - wrong or undefined settings of the repository and the timers are refused before the first change. So are
    invalid users and passwords of a new cluster.
  - site - if the admin password was undefined when the cluster was created, the next run that has it replaces ``changeit``.
  - A playbook that is denied access because it does not run as root advises ``--become``. Before, ``site`` could fail with the bare message ``'problems'``.
  - Advice names ``eventstore_advertise_host`` or ``eventstore_nodes`` where a server option comes from there.
