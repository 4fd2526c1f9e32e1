# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan

- name: Check the certificates of all hosts
  ansible.builtin.import_tasks: check.yml

- name: Install the certificates of this host's nodes
  ansible.builtin.import_tasks: lay.yml
