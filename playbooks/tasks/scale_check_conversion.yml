# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook scale, between a single node and a cluster.
- name: Check that the last node can get its configuration
  eventstore.cluster.es_step: {run: convert.try_files}
  vars:
    services_hold: scale
  check_mode: true
  changed_when: false

- name: Check that the new hosts have space for the log
  eventstore.cluster.es_step: {run: convert.require_space}

- name: Check that the single node can be backed up
  eventstore.cluster.es_step: {run: convert.try_backup}
