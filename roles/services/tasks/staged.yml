# SPDX-License-Identifier: GPL-3.0-or-later
---
# After the checks of the machines. Either all nodes start with the staged changes, or none does.
- name: Compare the staged files with the inventory
  eventstore.cluster.es_machine:
    parts: [staged]
  check_mode: true
  diff: false
  changed_when: false
  register: services_compared
  when: preflight_plan.undeployed_problems is undefined

- name: Decide whether the staged changes are deployed
  ansible.builtin.set_fact:
    services_obstacle: >-
      {{ 'not all hosts are in the play' if preflight_plan.hosts | list | difference(ansible_play_hosts + preflight_plan.lost | default([]))
      else 'servers still run' if services_machines | map(attribute='preflight_look.running') | select | list
      else 'the inventory has mistakes' if preflight_plan.undeployed_problems is defined
      else 'they differ from the inventory' if services_machines | rejectattr('services_compared.already_staged') | list else '' }}
  vars:
    services_machines: "{{ ansible_play_hosts | map('extract', hostvars) }}"
  run_once: true

- name: Deploy the staged changes
  ansible.builtin.include_tasks: staged_deploy.yml
  when: services_obstacle == ''
