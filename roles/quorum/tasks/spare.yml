# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan
  vars:
    __preflight_like: status

- name: Check that the cluster can lose these nodes
  ansible.builtin.import_tasks: lose.yml
