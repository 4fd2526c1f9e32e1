# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - status - names the playbook that brings back a node that is stopped (``not-running``), has lost its data (``data-missing``) or its configuration
    (``not-deployed``), or whose machine is gone (``machine-unreachable``). It names a full or read-only root disk, and a missing Python.
bugfixes:
  - playbooks - the commands in messages repeat ``-e eventstore_inventory_group``, so that they act on the same cluster.
