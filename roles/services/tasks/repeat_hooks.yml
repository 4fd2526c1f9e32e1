# SPDX-License-Identifier: GPL-3.0-or-later
---
# For finish_hooks.yml. The marker is already on the host.
- name: Run the operator's tasks before the stop again
  ansible.builtin.include_tasks: "{{ services_file }}"
  loop: "{{ services_hooks.before }}"
  loop_control:
    loop_var: services_file

- name: Run the hooks after the restart again
  ansible.builtin.import_tasks: after_hooks.yml
