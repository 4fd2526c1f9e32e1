# SPDX-License-Identifier: GPL-3.0-or-later
---
# The steps of a restore, or those that plan a clone. Their order is in plugins/module_utils/recovery/restore/schedule.py.
- name: Collect the state of each host
  eventstore.cluster.es_restore_step: {step: inspect, request: "{{ __restore_request }}", host: "{{ __restore_host }}"}
  register: preflight_look

- name: List the tasks
  ansible.builtin.include_tasks: "{{ __restore_task.file }}"
  loop: "{{ ansible_play_batch | eventstore.cluster.es_restore_tasks(__restore_others, ansible_forks | default(1), __restore_only_plans) }}"
  loop_control:
    loop_var: __restore_task
    label: "{{ __restore_task.name }}"
