# SPDX-License-Identifier: GPL-3.0-or-later
---
# Turns a snapshot or another copy of a data directory into an ordinary backup, and prints its name. Choose the host that has the copy with --limit.
# With eventstore_backup_repository it uploads the backup too. The copy and the cluster stay as they are.
#   -e import_path=<directory>   the copy on that host, or a directory above it
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: backup_import

- name: Import a copy as a backup
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    __backup_import_path: "{{ lookup('eventstore.cluster.es_option', 'import_path') | default('', true) }}"
  tasks:
    - name: Check that one copy on one host is named
      eventstore.cluster.es_refuse:
        msg: Nothing was imported. Name the directory of the copy with -e import_path, and the one host that has it with --limit.
      when: __backup_import_path | length == 0 or ansible_play_hosts_all | length > 1
      run_once: true

    - name: Verify and import the copy
      eventstore.cluster.es_backup_import:
        source: "{{ __backup_import_path }}"
        path: "{{ eventstore_backup_dir | default(omit) }}"
        cluster: "{{ preflight_plan.cluster_name }}"
        version: "{{ preflight_plan.version }}"
        data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') | first | default(omit) }}"
        repository: "{{ (preflight_plan.hosts[inventory_hostname].config_dir ~ '/repository.json') if eventstore_backup_repository | default('') else omit }}"
      register: backup_imported
