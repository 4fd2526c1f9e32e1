# SPDX-License-Identifier: GPL-3.0-or-later
---
# Finds restore_backup of the cluster restore_cluster. In vars/find_backup.yml, restore_having are the machines that have it.
- name: Look for the backup on each machine
  eventstore.cluster.es_backup_info:
    cluster: "{{ restore_cluster }}"
    backup: "{{ restore_backup }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
  register: restore_own

# These only by delegation: it would reach the wrong machine where ansible_host is made of inventory_hostname.
- name: Look for the backup on the machines outside of --limit
  eventstore.cluster.es_backup_info:
    cluster: "{{ restore_cluster }}"
    backup: "{{ restore_backup }}"
    path: "{{ hostvars[item].eventstore_backup_dir | default(omit) }}"
  loop: "{{ preflight_plan.hosts | difference(ansible_play_hosts_all) }}"
  delegate_to: "{{ item }}"
  ignore_unreachable: true
  register: restore_files
  run_once: true

- name: Get the backup from where it was taken
  eventstore.cluster.es_backup_receive:
    cluster: "{{ restore_cluster }}"
    backup: "{{ restore_backup }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
    command: "{{ eventstore_backup_receive }}"
  register: restore_received
  when: restore_receives and restore_having | length == 0
  run_once: true
