# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook restore, when all nodes are in sync again.
- name: Remove the backups that were derived for restore_until
  eventstore.cluster.es_cut:
    step: remove
    cluster: "{{ eventstore_clone_of | default(preflight_plan.cluster_name, true) }}"
    target: "{{ preflight_plan.cluster_name }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
    fetch: "{{ eventstore_backup_fetch | default('backups') }}"
  when: restore_until is defined
  throttle: 1 # machines may share the directory

- name: Say what clients must do
  eventstore.cluster.es_cut:
    step: advise
    cluster: "{{ preflight_plan.cluster_name }}"
    shared: "{{ restore_preview.counted.shared if restore_preview.counted.shared | default(none) is number else omit }}"
  when: restore_others | length == 0 and not ansible_check_mode
  run_once: true
