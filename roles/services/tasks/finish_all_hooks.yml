# SPDX-License-Identifier: GPL-3.0-or-later
---
# For all hosts, after turn.await_cluster. A playbook includes it only if it is needed, so that other runs print one skipped task and not two.
- name: Finish the hooks of an earlier run on this host
  ansible.builtin.include_tasks: finish_hooks.yml
  when: inventory_hostname in services_ready.unfinished

- name: Stop if a host has dropped out during these hooks
  ansible.builtin.import_tasks: confirm_hooks.yml
