# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook scale, on the host of the step.
- name: Install the software on a new host, and write the configuration with the new ClusterSize
  eventstore.cluster.es_step: {run: scale.deploy_node}

# Included, not imported: only the variables of an include win over the fact preflight_plan.
- name: Start, restart or remove the node
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: take_turn.yml
  vars:
    services_decides: turn.begin_alone
    services_work: service.yml
    preflight_plan: "{{ hostvars[inventory_hostname].preflight_plan | combine(scale_step.turn.running) }}"
    services_state: "{{ scale_step.turn.state }}"
    services_only: "{{ scale_step.turn.services }}"
    services_override: "{{ scale_step.turn.override }}"
    services_canary: "{{ scale_step.turn.canary }}"
    services_redefine: [all]
  when: scale_step.turn.services | length > 0
