# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the configuration of the database nodes
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: of_kind
  vars:
    services_entry: write
    services_suffix: "{{ database_suffix }}"
