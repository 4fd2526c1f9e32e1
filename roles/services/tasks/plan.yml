# SPDX-License-Identifier: GPL-3.0-or-later
---
# An include, because a task with run_once is skipped for all hosts if a condition of the role leaves out the first.
- name: Plan the cluster
  ansible.builtin.include_role:
    name: eventstore.cluster.preflight
    tasks_from: plan.yml

# A node without data starts a new cluster only if no machine has any, and a restart applies eventstore_environment.
- name: Collect the state of each host
  ansible.builtin.include_role:
    name: eventstore.cluster.preflight
    tasks_from: look
  vars:
    preflight_restarts: "{{ services_state == 'restarted' }}"
  when: services_state == 'restarted' or (services_state == 'started' and preflight_look is undefined)
