# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan
  vars:
    __preflight_like: status

- name: Wait for the cluster and show it
  ansible.builtin.import_tasks: end.yml
