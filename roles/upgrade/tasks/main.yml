# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the plan and every host
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: main.yml
  vars:
    preflight_other_version: true

- name: Plan the upgrade
  ansible.builtin.import_tasks: hop.yml

- name: Record the running projections
  ansible.builtin.import_role:
    name: eventstore.cluster.quorum
    tasks_from: health

- name: Check the certificates of all hosts for the new version
  ansible.builtin.import_role:
    name: eventstore.cluster.certificates
    tasks_from: check
  when: upgrade_checked.hop | length > 0
