# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find the backup and any interrupted restore
  eventstore.cluster.es_restore_step: {step: decide, request: "{{ __restore_request }}"}
  register: __restore_steps
  run_once: true

- name: Read the logs
  eventstore.cluster.es_restore_step: {step: survey, request: "{{ __restore_request }}"}
