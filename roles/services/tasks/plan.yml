# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan

# A node without data starts a new cluster only if no machine has any.
- name: Collect the state of each host
  ansible.builtin.include_role:
    name: eventstore.cluster.preflight
    tasks_from: look
  when:
    - preflight_look is undefined
    - services_state == 'started'
