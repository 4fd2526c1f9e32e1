# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - The new playbook ``verify_data`` finds corruption on running nodes, by checksums and by comparing the nodes. ``eventstore_verify_schedule`` runs the local
    checks from a timer, and ``es-manager.pyz verify`` without Ansible. The result appears in ``status``, the HTML report, two metrics and two alerts.
bugfixes:
  - "Data loss: a scavenge gave a corrupt chunk a valid checksum. It now verifies the files first, which can take one more pass over the data, and skips a
    corrupt node. Set ``eventstore_scavenge_verify`` to ``false`` to opt out."
  - "Data loss: ``start_empty``, ``replace`` and ``scale`` no longer replicate from a leader that is known to have a corrupt chunk."
