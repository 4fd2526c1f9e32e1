# SPDX-License-Identifier: GPL-3.0-or-later
---
# A step on the hosts outside of --limit that have the backup.
- name: "{{ __restore_task.name }}"
  eventstore.cluster.es_restore_step: {step: "{{ __restore_task.steps | first }}", request: "{{ __restore_request }}"}
  loop: "{{ __restore_plan.outside }}"
  delegate_to: "{{ item }}"
  run_once: true
