# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find pending restarts
  ansible.builtin.import_tasks: start.yml
  vars:
    services_redefine: [environment]

- name: Restart the database nodes
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: of_kind
  vars:
    services_state: restarted
    services_redefine: [environment]
    services_only: "{{ services_results.results | selectattr('item' if database_restart_all | bool else 'restart_needed') | map(attribute='item') }}"
