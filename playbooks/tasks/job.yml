# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs a long job: the step job_decides lists its tasks, and each of them ends on all hosts before the next begins. See plugins/plugin_utils/common/job.py.
- name: Decide what this run has to do
  eventstore.cluster.es_step: {run: "{{ job_decides }}"}
  register: __job
  run_once: true

- name: Include a task for each step
  ansible.builtin.include_tasks: "{{ __job_task.file }}"
  loop: "{{ __job.tasks }}"
  loop_control:
    loop_var: __job_task
    label: "{{ __job_task.step }}"
