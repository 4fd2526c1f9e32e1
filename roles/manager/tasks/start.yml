# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start the manager and its database nodes
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: of_kind
  vars:
    __preflight_like: "{{ '' if services_redefine is defined else 'start' }}"
