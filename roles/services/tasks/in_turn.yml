# SPDX-License-Identifier: GPL-3.0-or-later
---
# A condition here does not hold for the tasks of the file: after a restart, it can be another one.
- name: Start, stop or restart the services of this host, with the hooks of eventstore_turn
  ansible.builtin.include_tasks: "{{ 'turn.yml' if eventstore_turn | default({}) else 'service.yml' }}"
  when: services_only | default(__services_names) | length > 0
