# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start the nodes with their present files
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: service.yml
  vars:
    services_state: started
    services_override: ""
  when: inventory_hostname in [scaling_step.host] + scaling_step.others
