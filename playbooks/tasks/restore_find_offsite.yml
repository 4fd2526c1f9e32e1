# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find what to restore on the hosts
  ansible.builtin.import_tasks: restore_find.yml

- name: Look for the point in off-site storage
  eventstore.cluster.es_restore_step: {step: download, request: "{{ __restore_request }}"}
  run_once: true
