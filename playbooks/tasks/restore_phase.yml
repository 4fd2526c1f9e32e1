# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: List the steps that are needed next
  eventstore.cluster.es_restore_step: {phase: "{{ __restore_phase }}", request: "{{ __restore_request }}"}
  register: __restore_needed
  run_once: true

- name: Include a task for each step
  ansible.builtin.include_tasks: "{{ __restore_task.file }}"
  loop: "{{ __restore_needed.tasks }}"
  loop_control:
    loop_var: __restore_task
    label: "{{ __restore_task.steps | first }}"
