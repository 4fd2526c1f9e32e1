# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs once for what the operator has asked for, and once more for a rollback.
- name: Collect the state of each host
  eventstore.cluster.es_migrate: {step: inspect}

- name: Decide what this run has to do
  eventstore.cluster.es_migrate: {step: decide}
  register: __migrate_decided
  run_once: true

- name: Include a task for each step
  ansible.builtin.include_tasks: migrate_step.yml
  loop: "{{ __migrate_decided.tasks }}"
  loop_control:
    loop_var: __migrate_task
    label: "{{ __migrate_task.step }}"
