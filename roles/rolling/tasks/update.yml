# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a play with serial: 1, as its last role. Hooks need a task for each step, and a Windows machine has other steps.
- name: Update this host if it needs it
  ansible.builtin.include_tasks: "{{ 'patch.yml' if rolling_has_steps | bool else 'update_without_hooks.yml' }}"
  vars:
    rolling_has_steps: "{{ eventstore_turn | default({}) | length > 0 or preflight_plan.hosts[inventory_hostname].platform != 'linux' }}"
  when:
    - not ansible_check_mode
    - rolling_patch | bool
    - inventory_hostname not in __rolling_patched
