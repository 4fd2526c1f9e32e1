# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the hosts
  ansible.builtin.import_role:
    name: eventstore.cluster.preflight
    tasks_from: require.yml
  vars:
    preflight_starts: false

- name: Install the software of this host
  ansible.builtin.import_tasks: install.yml

- name: Let the operator's own account on Windows run the new version
  eventstore.cluster.es_step: {run: deploy.open_software}
  when: preflight_look.own_account is defined
