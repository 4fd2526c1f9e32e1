# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - playbooks - ``eventstore_report=FILE.json`` writes the verdict, the problems and the playbooks that are due as JSON. ``drift`` now takes that option too.
  - site - a dry run names the restarts that a change will need, and shows a new file on a deployed host as one line.
  - site - the diffs of the settings of jobs and of the repository, and of a service's variables, mask only what can be a secret or a command. A shorter
    retention is now seen.
  - es_config - returns ``restart_options``, the changed options that a server takes only at its next start.
  - es_distribution - returns ``programs``, those that the task has written.
  - playbooks - the summary is now the last output of ``restore``, ``clone``, the upgrades, an idle ``rolling_restart`` and a dry run of ``patch``. A restore
    names its last event before its advice.
  - playbooks - a line of progress is printed only if it has news, or after half a minute without one.
breaking_changes:
  - playbooks - a file in ``eventstore_report`` whose name ends in ``.json`` now gets JSON. For an HTML report, use another ending.
