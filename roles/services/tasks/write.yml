# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan

- name: Write the configuration of this host
  ansible.builtin.import_tasks: files.yml

- name: Let a later start in this run deploy the services that belong to these files
  ansible.builtin.set_fact:
    services_is_written: true
  when: services_suffix == ''
