# SPDX-License-Identifier: GPL-3.0-or-later
---
# For playbook clone: removes the backups that it has made in clone_directory.
- name: Check whether the directory of the copies exists
  ansible.builtin.stat:
    path: "{{ clone_directory }}/{{ preflight_plan.cluster_name }}"
  register: clone_store

- name: Find the copies of the backup
  ansible.builtin.find:
    paths: "{{ [clone_store.stat.path] if clone_store.stat.exists else [] }}"
    patterns: ['\d{8}T\d{6}Z-clone$']
    use_regex: true
    file_type: directory
  register: clone_found

- name: Remove the copies of the backup
  eventstore.cluster.es_data:
    directories: "{{ clone_found.files | map(attribute='path') | product(['', '/db']) | map('join') }}"
    state: absent
