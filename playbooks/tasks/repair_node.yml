# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify the copies on all hosts, and plan the repair
  eventstore.cluster.es_step:
    run: repair.plan
    node: "{{ __repair_node }}"
  register: __repair_plan

- name: Transfer and verify the new files
  eventstore.cluster.es_step:
    run: repair.stage
    node: "{{ __repair_node }}"
  when: __repair_plan.exchanges

- name: Stop the node
  eventstore.cluster.es_step:
    run: repair.stop
    node: "{{ __repair_node }}"
  register: services_results
  when: __repair_plan.stops

- name: Exchange the files
  eventstore.cluster.es_step:
    run: repair.apply
    node: "{{ __repair_node }}"
  when: __repair_plan.exchanges

- name: Start the node, and wait until it has joined
  ansible.builtin.import_role:
    name: eventstore.cluster.services
    tasks_from: service
  vars:
    services_state: started
    services_only: ["{{ __repair_plan.service }}"]
  when: __repair_plan.starts

- name: Check that no corruption is left
  eventstore.cluster.es_step:
    run: repair.require_intact
    node: "{{ __repair_node }}"
