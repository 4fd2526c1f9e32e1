# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    patch playbook, es_distribution - wait for the lock of apt also on a host whose ``LANGUAGE`` or locale is not English. ``patch`` stopped the node and then
    failed.
  - >-
    es_service - a manager whose ``run_dir`` is below ``/var/run`` starts after a reboot. Run ``site`` to update its unit. One below ``/tmp`` or
    ``/dev/shm`` gets a warning.
minor_changes:
  - >-
    From 20.6 on, ``status`` and the playbooks that start nodes warn with ``gossip-through-proxy`` if a proxy variable of the inventory, of systemd or of a
    drop-in would take the nodes' gossip. The warning prints a ``no_proxy`` that works.
