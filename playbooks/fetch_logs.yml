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
      eventstore.cluster.es_servers:
        nodes: "{{ preflight_plan.hosts[inventory_hostname].nodes }}"
      register: status_services

    - name: Collect the logs of each host
      eventstore.cluster.es_collect:
        path: "{{ support_directory | default(lookup('ansible.builtin.env', 'PWD')) }}"
        since: "{{ logs_since | default(omit) }}"
        before: "{{ logs_until | default(omit) }}"
        all: false
      register: fetch_logs_done

    - name: Show the path of the file
      eventstore.cluster.es_report:
        outcome: ["{{ fetch_logs_found if fetch_logs_files | sum > 0 else fetch_logs_nothing }}"]
      vars:
        fetch_logs_files: "{{ ansible_play_hosts | map('extract', hostvars, ['fetch_logs_done', 'files']) }}"
        fetch_logs_found: "Collected in {{ fetch_logs_done.archive }}"
        fetch_logs_nothing: "No log has a line in this time span, so there is no file. Times are in UTC, unless they have a zone as in 2026-11-28T09:30+02:00"
      run_once: true
