# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: "{{ __restore_task.name }}"
  eventstore.cluster.es_restore_step: {steps: "{{ __restore_task.steps }}", request: "{{ __restore_request }}", host: "{{ __restore_host }}"}
  register: services_results
