# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop the manager and its database nodes
  ansible.builtin.include_role:
    name: eventstore.cluster.services
    tasks_from: of_kind
  vars:
    services_state: stopped
    __preflight_like: stop
