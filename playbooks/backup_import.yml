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
  tasks:
    - name: Verify and import the copy
      eventstore.cluster.es_step: {run: backup_import.import_copy}
      run_once: true # it refuses a second host
