# SPDX-License-Identifier: GPL-3.0-or-later
---
# Writes a verified data directory from a backup, from which a server starts as it is. Choose the host with --limit; it needs no deployed node.
# The cluster, the backups and the repository stay as they are. After an interruption, run it again.
#   -e export_path=<directory>   new or empty
#   -e backup_name=<name>        the backup, or latest
#   -e restore_until=<point>     keeps what was written before this time, with its zone, or position
#   -e export_owner=<user>       the server's account, as USER or USER:GROUP, by name or by number
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: backup_export

- name: Export a backup
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Write and verify the data directory
      eventstore.cluster.es_step: {run: backup_export.write}
      run_once: true # it refuses a second host
