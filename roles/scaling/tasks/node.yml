# SPDX-License-Identifier: GPL-3.0-or-later
---
# Only on the machine of the step.
- name: Install the software on a new host, and write the configuration with the new ClusterSize
  eventstore.cluster.es_machine:
    parts: "{{ ['software', 'certificates', 'files'] if scaling_step.action == 'start' else ['files'] }}"
  when: scaling_step.action != 'stop'

- name: Start, restart or remove the node
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: in_turn
  vars:
    preflight_plan: "{{ scaling_step.plan }}"
    services_only: "{{ scaling_step.services }}"
    services_canary: "{{ (scaling_step.after if scaling_step.action == 'stop' else scaling_step.plan).cluster }}"
    services_override: "{{ preflight_plan.cluster_name if scaling_step.unchecked else '' }}"
    services_state: "{{ {'start': 'started', 'restart': 'restarted', 'stop': 'absent'}[scaling_step.action] }}"
    services_redefine: [all]
