# SPDX-License-Identifier: GPL-3.0-or-later
---
# Lists the backups on all machines: name, machine, database, position, size, and when each was verified and sent. Also shows the jobs that have failed.
#   eventstore_backup_list  command that prints the names of the backups in other storage, which are then listed too
#   eventstore_report       file on the controller for an HTML report, with a timeline of what can be restored
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: backups

- name: List the backups
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: List the backups in the repository
      eventstore.cluster.es_step: {run: restorable.list_repository}
      run_once: true

    - name: Read the backups and the logs of each host
      eventstore.cluster.es_step: {run: backups.read_host}

    - name: Show the backups, and the time ranges that can be restored
      eventstore.cluster.es_step: {run: backups.conclude}
      run_once: true
