# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the hosts
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: require.yml
  vars:
    preflight_starts: false

# An include, because a task with run_once is skipped for all hosts if a condition of the role leaves out the first.
- name: Check the certificates before any host is changed
  ansible.builtin.include_tasks: check.yml

- name: Install the certificates of this host's nodes
  ansible.builtin.import_tasks: lay.yml
