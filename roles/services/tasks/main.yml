# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the cluster
  ansible.builtin.import_tasks: plan.yml

- name: Write the files and start the services of this host
  ansible.builtin.import_tasks: deploy.yml

- name: Show which restarts are pending
  eventstore.cluster.es_report:
    outcome: "{{ ['A restart of ' ~ item.item ~ ' is pending:'] + item.restart_needed }}"
  loop: "{{ services_results.results | selectattr('restart_needed', 'defined') | selectattr('restart_needed') }}"
  loop_control:
    label: "{{ item.item }}"
