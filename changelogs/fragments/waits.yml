# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The playbooks that operate a cluster wait for a quorum and for the nodes of their own hosts, and no longer for a healthy cluster. An expiring
    certificate, a member that is not in the inventory, or a replica that ``--limit`` leaves out gives a warning. ``site`` and ``status`` still fail on these,
    and ``-e quorum_until=healthy`` makes any playbook wait for health.
  - If a host cannot be reached, ``rolling_restart``, ``patch``, ``move_data`` and ``renew_certificates`` print the ``--limit`` that leaves
    it out. The first three also do so for a replica that the voters cannot reach.
  - "``rolling_restart``, ``rolling_upgrade`` and ``patch`` only warn if the controller's clock is wrong while the servers agree on the time."
bugfixes:
  - "``move_data`` moves a node that has exited on a full disk, instead of starting it there. It also works if several disks are full and the quorum is lost."
  - "``rolling_restart`` restarts a node that hangs, instead of waiting for its answer, and ``status`` prints the command. ``rolling_upgrade``, ``patch`` and
    ``move_data`` take such a host first."
  - "``restore`` and ``rolling_upgrade`` no longer fail after their work is done if a certificate is about to expire."
  - "``move_leader`` succeeds, with a warning, if the former leader hangs and does not follow the new one."
