# SPDX-License-Identifier: GPL-3.0-or-later
---
# For an operator's own play that reaches a host's turn without check_hooks.yml.
- name: Look for the hooks of an earlier run
  ansible.builtin.import_tasks: check_hooks.yml
  vars:
    services_has_turn: false # a turn refuses bad files itself

- name: Finish the hooks of an earlier run
  ansible.builtin.import_tasks: finish_all_hooks.yml
