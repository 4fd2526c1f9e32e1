# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The playbooks ``restore``, ``start``, ``recover``, ``replace``, ``scale``, ``rolling_upgrade`` and ``full_stop_upgrade`` take ``-e lost=es3`` for a machine
    that never returns. ``replace_lost`` keeps working.
  - Refusals name their remedies as whole commands, the one that discards nothing first. Problems and failed modules return them as ``remedies``.
bugfixes:
  - replace - deploys a machine that was lost during a rolling upgrade in the new version. Before, no playbook could bring it back.
  - replace - no longer asks about nodes that ``scale`` has removed, if the new machine has the address of the lost one.
  - recover - no longer says that former read-only replicas have every acknowledged write, and advises no new cluster beside a replica with data.
  - Playbooks wait for a node that truncates its log, or advances in another way, beyond ``quorum_timeout``.
  - upgrade_plan - names the releases that are still supported, instead of advising to run itself.
