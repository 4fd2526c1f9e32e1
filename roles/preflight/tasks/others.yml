# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Collect the state of each host
  ansible.builtin.import_tasks: look.yml

- name: Check that no node runs outside the managed services
  eventstore.cluster.es_step: {run: requirements.refuse_other_nodes}
  run_once: true
