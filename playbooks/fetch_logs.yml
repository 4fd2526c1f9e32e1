# SPDX-License-Identifier: GPL-3.0-or-later
---
# Collects the logs of all machines for a period into one zip file on this computer.
#   -e logs_since=2026-11-28T09:30 -e logs_until=2026-11-28T10:15       in UTC; or how long ago: 90m, 24h (the default), 2d
#   -e support_directory=DIR                                           where to write the file (default: the current directory)
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: fetch_logs

- name: Collect the logs
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  tasks:
    - name: Read the deployed node addresses
      eventstore.cluster.es_step: {run: servers.inspect}

    - name: Collect the logs of each host
      eventstore.cluster.es_step: {run: support.collect_logs}

    - name: Show the path of the file
      eventstore.cluster.es_step: {run: support.show_logs}
      run_once: true
