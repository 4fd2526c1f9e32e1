# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - es_config - if ``exclusive`` is omitted and options would disappear from the file, the task names them in a warning and keeps a backup. If the file would
    be invalid without them, the error advises ``exclusive`` instead of ``Insecure``.
  - The playbooks ``site``, ``certificates`` and ``renew_certificates`` warn with ``authority-shared`` if two clusters have the same CA and common name,
    because the key of any node then has all rights in both. ``examples/two_clusters`` shows staging and production with a CA for each.
bugfixes:
  - A module that gets the ``cluster`` of a plan with problems reports them. It used to say only that it had no endpoints.
  - Modules that look for the host of an endpoint no longer need the vault passwords of other groups in the inventory.
  - For an inventory with several clusters, the suggested commands no longer combine ``--limit`` with the group of another cluster.
  - The summary separates the manager's log directory from the words "the server's default directory".
