# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    The new playbook ``apply`` brings the cluster to what the inventory says. It runs ``rolling_upgrade``, ``scale``, ``site``, ``rolling_restart`` and
    ``definitions`` as needed, and refuses before any change what needs a person. ``examples/pipeline`` has a pipeline for it.
breaking_changes:
  - >-
    After a host of the cluster has failed or was unreachable, a later playbook of the same run that stops nodes now fails with ``host-failed``. If your
    wrapper is meant to go on, name the host in ``lost``, leave it out with ``--limit``, or run ``meta: clear_host_errors`` before the import.
  - >-
    ``upgrade_accept`` in the inventory no longer confirms the risks of ``upgrade_abandon``, because a reverted merge can bring it back. Pass it with ``-e``.
bugfixes:
  - On ansible-core 2.16, a turn with hooks ended the playbook with "Error when evaluating variable in dynamic parent include path".
