# SPDX-License-Identifier: GPL-3.0-or-later
---
# For all hosts. A playbook includes it only if a host has unfinished hooks, so that other runs print one skipped task and not two.
- name: Finish the hooks of an earlier run on this host
  ansible.builtin.include_tasks: finish_hooks.yml
  when:
    - services_hooks.is_unfinished | default(false)
    - inventory_hostname not in quorum_health.excused | default([]) # its node is not in sync, and its turn runs the hooks

- name: Stop if a host has dropped out during these hooks
  ansible.builtin.import_tasks: confirm_hooks.yml
