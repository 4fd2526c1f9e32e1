# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop and hold the node
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: service.yml
  vars:
    services_state: stopped
    services_override: "{{ preflight_plan.cluster_name }}"
  when: inventory_hostname == scaling_host
