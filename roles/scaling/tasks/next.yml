# SPDX-License-Identifier: GPL-3.0-or-later
---
# Another name, for playbooks of earlier releases.
- name: Choose the next step
  ansible.builtin.import_tasks: choose.yml

- name: Run the next step
  ansible.builtin.include_tasks: step.yml
  when: scaling_step.action != ''
