# SPDX-License-Identifier: GPL-3.0-or-later
---
# Removes old logs of the nodes, one directory for each day. Nodes up to 5.x never do this themselves; nodes from 20.10 on do. Run it regularly, such as each
# week.
#   -e clean_logs_days=30   the age in days from which a directory is removed
- name: Check the plan
  ansible.builtin.import_playbook: check_group.yml
  vars:
    check_playbook: clean_logs

- name: Remove old logs
  hosts: "{{ eventstore_inventory_group | default('eventstore') }}"
  strategy: ansible.builtin.linear
  gather_facts: false
  vars:
    clean_logs_machine: "{{ preflight_plan.hosts[inventory_hostname] }}"
    clean_logs_default: "{{ clean_logs_machine.software.home ~ '/logs' if clean_logs_machine.platform == 'windows' else '/var/log/eventstore' }}"
    clean_logs_paths: "{{ clean_logs_machine.nodes | map(attribute='log') | map('default', clean_logs_default, true) | unique }}"
  tasks:
    - name: Check the number of days
      ansible.builtin.fail:
        msg: "clean_logs_days is '{{ clean_logs_days }}', expected a whole number of days such as 30. Nothing was removed."
      when: clean_logs_days | default(30) in ['', none, []] or lookup('eventstore.cluster.es_option', 'clean_logs_days') | string is not match('[0-9]+$')
      run_once: true

    # Nodes do not hold their log files open, so they need no signal (measured on 3.4.0 and 4.1.4).
    - name: Remove expired log directories
      eventstore.cluster.es_data:
        directories: "{{ clean_logs_paths }}"
        days: "{{ lookup('eventstore.cluster.es_option', 'clean_logs_days') | int }}"
        content: logs
        state: absent
