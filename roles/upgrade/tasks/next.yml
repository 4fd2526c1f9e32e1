# SPDX-License-Identifier: GPL-3.0-or-later
---
# For a play with serial: 1. It does what turn.yml does, in fewer tasks.
- name: Upgrade this host, unless it is done or has to wait
  ansible.builtin.import_tasks: restart.yml
  vars:
    upgrade_is_next: "{{ inventory_hostname in __upgrade_left and (upgrade_last_turn | bool or __upgrade_leader != inventory_hostname) }}"
    services_only: "{{ __services_names if upgrade_is_next | bool else [] }}"
