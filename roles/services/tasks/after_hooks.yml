# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the operator's tasks after the restart
  ansible.builtin.include_tasks: "{{ services_file }}"
  loop: "{{ services_hooks.files.after }}"
  loop_control:
    loop_var: services_file

- name: Record that the hooks of this host have finished
  eventstore.cluster.es_hooks:
    state: finished
    after: "{{ services_hooks.files.after }}"
  when: services_hooks.is_unfinished
  register: services_hooks
