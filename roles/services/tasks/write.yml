# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the hosts
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: require.yml
  vars:
    preflight_starts: false
  when: services_suffix == '' # else no node reads the files

- name: Plan the cluster
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: plan

- name: Write the configuration of this host
  ansible.builtin.import_tasks: files.yml
  ignore_errors: false # the play may have it, and a task would then build on one that has failed

- name: Let a later start in this run deploy the services that belong to these files
  ansible.builtin.set_fact:
    services_is_written: true
  when: services_suffix == ''
