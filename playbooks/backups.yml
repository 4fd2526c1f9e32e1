# SPDX-License-Identifier: GPL-3.0-or-later
---
# Lists the backups on all machines: name, machine, database, position, size, and when each was verified and sent. Also shows the jobs that have failed.
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml

- name: List the backups
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Read the backups of each machine
      eventstore.cluster.es_backup_info:
        cluster: "{{ preflight_plan.cluster_name }}"
        path: "{{ eventstore_backup_dir | default(omit) }}"
        data: "{{ preflight_plan.hosts[inventory_hostname].nodes | map(attribute='options.Db') | first | default(omit) }}"
      register: backups_found

    - name: Show the backups
      eventstore.cluster.es_jobs:
        registered: backups_found
        table: true
      run_once: true
