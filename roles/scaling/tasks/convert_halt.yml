# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop and hold one node after the other
  ansible.builtin.include_tasks: convert_stop.yml
  loop: "{{ scaling_step.others }}"
  loop_control:
    loop_var: scaling_host
