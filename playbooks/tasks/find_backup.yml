# SPDX-License-Identifier: GPL-3.0-or-later
---
# Finds restore_wanted of the cluster restore_cluster, and changes nothing. vars/find_backup.yml names what it has found.
- name: Look for the backup on each machine
  eventstore.cluster.es_backup_info:
    cluster: "{{ restore_cluster }}"
    path: "{{ eventstore_backup_dir | default(omit) }}"
  register: restore_own

# In a delegated task, inventory_hostname stays that of the play's host, and a login that is made of it would reach that host.
- name: Resolve the logins of the machines outside of --limit
  ansible.builtin.set_fact:
    "{{ item[1] }}": "{{ hostvars[item[0]][item[1]] }}" # noqa: var-naming[no-jinja] -- the names are those of Ansible's connections
  loop: "{{ restore_others | product(restore_others | map('extract', hostvars) | map('list') | flatten | unique | select('match', restore_login)) }}"
  vars:
    restore_login: ansible_\w*(host|addr|port|user|pass|password|args|key_file|interpreter|directory)$
  when: hostvars[item[0]][item[1]] is defined
  delegate_to: "{{ item[0] }}"
  delegate_facts: true
  run_once: true
  no_log: true # passwords are among them

- name: Look for the backup on the machines outside of --limit
  eventstore.cluster.es_backup_info:
    cluster: "{{ restore_cluster }}"
    path: "{{ hostvars[item].eventstore_backup_dir | default(omit) }}"
  loop: "{{ restore_others }}"
  delegate_to: "{{ item }}"
  ignore_unreachable: true
  register: restore_files
  run_once: true

- name: List the backups in other storage
  eventstore.cluster.es_backup_info:
    cluster: "{{ restore_cluster }}"
    command: "{{ eventstore_backup_list }}"
  when:
    - eventstore_backup_list | default('', true) | length > 0
    - restore_wanted not in restore_stores.values() | map(attribute='backups', default=[]) | flatten | map(attribute='name')
    - restore_wanted | length > 0 or restore_until is not defined
  register: restore_away
  run_once: true

- name: Decide which backup is meant
  eventstore.cluster.es_backup_find:
    source: "{{ restore_cluster }}"
    backup: "{{ restore_wanted }}"
    until: "{{ restore_until | default('') }}"
    machines: "{{ restore_stores }}"
    away: "{{ restore_away }}"
    fetch: "{{ eventstore_backup_fetch | default(omit) }}"
    can_receive: "{{ eventstore_backup_receive | default('', true) | length > 0 }}"
  register: restore_found
  run_once: true
