# SPDX-License-Identifier: GPL-3.0-or-later
---
# A file of its own, because only an included task can take its name from a loop.
- name: "{{ __job_task.name }}"
  eventstore.cluster.es_step: {run: "{{ __job_task.run }}", step: "{{ __job_task.step }}"}
  when: inventory_hostname in __job_task.hosts
  ignore_unreachable: "{{ __job_task.is_guarded }}"
