# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find out whether the upgrade can continue
  eventstore.cluster.es_step: {run: upgrade.assess}
  register: upgrade_progress
  run_once: true

- name: Explain why the upgrade cannot continue
  ansible.builtin.include_tasks: upgrade_stuck.yml
  when: upgrade_progress.is_stuck
