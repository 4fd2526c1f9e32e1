# SPDX-License-Identifier: GPL-3.0-or-later
---
# After find_backup.yml: fails if the backup is nowhere, and brings it to the first machine if it is only in other storage.
- name: Check that the backup exists
  eventstore.cluster.es_refuse:
    problems: "{{ restore_found.problems }}"
  when: restore_found.problems | length > 0
  run_once: true

- name: Get the backup from where it was taken
  eventstore.cluster.es_backup_receive:
    cluster: "{{ restore_cluster }}"
    backup: "{{ restore_backup }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
    command: "{{ eventstore_backup_receive }}"
  when: restore_found.is_away
  run_once: true
