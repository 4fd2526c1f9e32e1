# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - hooks - After a failed ``before`` hook, repeating the command works again, even if the ``after`` hooks need a variable of ``before`` or the restart itself.
  - hooks - A run with other hooks no longer counts as having finished the ``after`` hooks that an earlier run has left. It warns of them.
  - hooks - Ansible's parser loads each hook before the first stop, so that a missing collection or role no longer leaves a host out of service.
  - hooks - A hook whose ``include_tasks`` would run one of the collection's own task files, such as ``remove.yml``, is refused before the first stop.
  - rolling_upgrade - Unfinished ``after`` hooks now wait until the cluster is healthy, as they do in ``rolling_restart``.
  - rolling_upgrade, full_stop_upgrade - An older ``eventstore_version`` in a place that the run does not read is only a warning if the inventory and
    ``upgrade_accept`` name the same target.
  - rolling_upgrade, full_stop_upgrade - An upgrade to 22.10 or earlier no longer waits five minutes for an idle projection.
  - status, upgrade_plan - Advice names only the newest release of a supported series, and none with a security advisory. Users of 26.0.4 are no longer told
    to upgrade to 26.1.0.
  - upgrade_plan - The note about the state of projections now appears for the releases that changed it, which are 26.0.3 and 26.1.1.
